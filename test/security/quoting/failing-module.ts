// Like a module whose ConfigModule.forRoot validates the variables while it loads.
import { check } from './quote.js';

check('module', process.env['DB_PASSWORD']);
