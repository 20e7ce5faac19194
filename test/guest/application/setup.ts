import { type Ending, endings, type Shape } from '../choices.js';
import { type Setup } from '../protocol.js';

export const setup = JSON.parse(process.argv[2]) as Setup;
export const shape: Shape = setup.shape;
export const ending: Ending = endings[shape.ending];
export const host = '127.0.0.1';

/** Closes the application's own sockets after a hook's error, so that only the SDK could keep the process alive. */
export const cleanups: (() => unknown)[] = [];
