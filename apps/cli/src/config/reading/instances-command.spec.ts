import { type Instance } from '@conclave/center-api';
import { describe, expect, it } from 'vitest';
import { stateText } from './instances-command.js';

describe('the state of an instance', () => {
  it('names every problem with its own reason', () => {
    const instance = {
      state: 'rejected',
      health: { state: 'unhealthy', reason: 'pool exhausted' },
      namespaces: [
        { state: 'rejected', error: 'max is too high' },
        { state: 'applied', source: 'cache' },
      ],
    } as unknown as Instance;
    expect(stateText(instance, undefined as never)).toBe(
      'rejected (max is too high), unhealthy (pool exhausted), from cache',
    );
  });

  it('names what a late start waits for', () => {
    const health = { state: 'unknown', reason: 'the start is late' };
    const instance = { state: 'pending', health, namespaces: [{ state: 'pending' }] } as unknown as Instance;
    expect(stateText(instance, undefined as never)).toBe('starting (the start is late), pending');
  });

  it('names the remedy for an unsupported one', () => {
    const instance = {
      state: 'unsupported',
      isUnsupported: true,
      sdk: '0.5.0',
      namespaces: [{ state: 'unknown' }],
    };
    expect(stateText(instance as unknown as Instance, undefined as never)).toBe(
      'unsupported (SDK 0.5.0; upgrade @conclave/client)',
    );
  });
});
