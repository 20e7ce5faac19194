import { isMainThread } from 'node:worker_threads';
import { reportLiveMemory } from './live-memory.js';

// A measured process loads this file with `--import`.
if (isMainThread) process.on('SIGUSR2', () => void reportLiveMemory());
