import { expect, it } from 'vitest';
import { addressNumber } from './address-number.js';

it('gives each address one number, however it is written', () => {
  const same = ['https://Db-1:2379/', 'http://db-1:2379', 'db-1:2379', 'db-1'].map(addressNumber);
  const others = ['db-2', 'db-1:2380', '[::1]', '[::1]:2380'].map(addressNumber);
  expect(new Set(same).size).toBe(1);
  expect(new Set([...same, ...others]).size).toBe(5);
  expect(addressNumber('[::1]:2379')).toBe(others[2]);
});
