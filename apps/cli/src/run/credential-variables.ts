import { type Terminal } from '../terminal.js';

type Environment = Terminal['environment'];

const credentials = /^CONCLAVE_(URL|TOKEN|ID_TOKEN|USER|PASSWORD|SECRET_KEY|CERT|KEY)$/;

export function withoutCredentials(environment: Environment): Environment {
  return Object.fromEntries(Object.entries(environment).filter(([name]) => !credentials.test(name)));
}

export function credentialsIn(environment: Environment): Environment {
  return Object.fromEntries(Object.entries(environment).filter(([name]) => credentials.test(name)));
}
