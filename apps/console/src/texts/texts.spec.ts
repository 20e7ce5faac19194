import { expect, it } from 'vitest';
import { accessEn } from './access.js';
import { bringingEn } from './bringing.js';
import { findingEn } from './finding.js';
import { importEn } from './import-export.js';
import { loginEn } from './login.js';
import { trialEn } from './trial.js';

it('no text takes the place of another one', () => {
  const keys = [accessEn, bringingEn, findingEn, importEn, loginEn, trialEn].flatMap(Object.keys);
  expect(keys.filter((key, at) => keys.indexOf(key) !== at)).toEqual([]);
});
