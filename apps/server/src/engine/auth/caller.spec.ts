import { describe, expect, it } from 'vitest';
import { decodeCaller, userCaller } from './caller.js';

describe.each(['ann', 'ü'.repeat(200)])('a remembered caller (%#)', (name) => {
  it('keeps no memory but its own', () => {
    const { encoded } = userCaller(name, 7);
    expect(encoded.buffer.byteLength).toBe(encoded.length);
  });

  it('keeps no memory of the command that it was decoded from', () => {
    const command = Buffer.concat([Buffer.from('head'), userCaller(name, 8).encoded, Buffer.from('body')]);
    const caller = decodeCaller(command, 4);
    command.fill(0);
    expect(caller).toEqual(userCaller(name, 8));
    expect(caller.encoded.buffer.byteLength).toBe(caller.encoded.length);
  });
});
