import { type Role } from '../history.js';

export const processName = `${process.env['POD_NAME']}/${process.pid}`;
export const role = process.env['POD_ROLE'] as Role;
/** True if `main.ts` has work to do after the bootstrap. */
export const warmsUp = process.env['POD_WARMS_UP'] === 'true';
