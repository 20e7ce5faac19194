import { latestRelease } from '../../members/released-program.js';
import { disasterDrill } from './disaster-drill.js';

disasterDrill(latestRelease);
