import { type ConfigValue, typedValue } from '@conclave/config-model';
import { shellWord } from '../../parts/shell-commands.js';
import { type First } from './first-value.js';

/**
 * The command that installs the SDK for this member, with everything that a Nest service needs. It saves the tarball
 * in the project, because npm 12 rejects URLs, and because `npm ci` must work without this member.
 */
export function installCommand(origin: string): string {
  const url = shellWord(`${origin}/console/sdk/client.tgz`);
  const tarball = 'vendor/conclave/client.tgz';
  return `curl -fsSL --create-dirs -o ${tarball} ${url} &&
npm install ./${tarball} rxjs reflect-metadata class-validator class-transformer`;
}

/** The SDK's default port is 2379, so the port that a browser omits has to be written out. */
export function endpointOf({
  protocol,
  hostname,
  port,
}: Pick<URL, 'protocol' | 'hostname' | 'port'>): string {
  return protocol === 'https:' ? `https://${hostname}:${port || 443}` : `${hostname}:${port || 80}`;
}

/** The name of the property for a path: `retry.max` becomes `max`. */
function propertyOf(path: string): string {
  const name = (path.split('.').at(-1) ?? '').replace(/\W+/g, '_').replace(/^_+|_+$/g, '');
  if (name === '') return 'value';
  return /^\d/.test(name) || name in Object.prototype ? `_${name}` : name;
}

/** These would collide with `AppModule`, `ConclaveModule` and `InjectConfig`. */
const reservedPrefixes: ReadonlySet<string> = new Set(['App', 'Conclave', 'Inject']);

/** The prefix of the class names for a namespace: `billing-api` becomes `BillingApi`. */
function classOf(namespace: string): string {
  const words = namespace.split(/[^a-zA-Z0-9]+/).filter((word) => word !== '');
  const name = words.map((word) => (word[0] ?? '').toUpperCase() + word.slice(1)).join('');
  if (!/^[A-Z]/.test(name)) return `Settings${name}`;
  return reservedPrefixes.has(name) ? `${name}Settings` : name;
}

/** The TypeScript type of a value, and the class-validator decorator that enforces it. */
function declarationOf(value: ConfigValue): readonly [type: string, validator: string] {
  if (typeof value === 'number') return ['number', 'IsNumber'];
  if (typeof value === 'boolean') return ['boolean', 'IsBoolean'];
  if (typeof value === 'string') return ['string', 'IsString'];
  if (value === null) return ['unknown', 'IsOptional'];
  return Array.isArray(value) ? ['unknown[]', 'IsArray'] : ['Record<string, unknown>', 'IsObject'];
}

/** A string literal in single quotes, as in the files that the Nest CLI generates. */
function quoted(text: string): string {
  return `'${JSON.stringify(text).slice(1, -1).replaceAll('\\"', '"').replaceAll("'", "\\'")}'`;
}

/** A Nest module with a service that reads the first value and logs its changes. Without an endpoint, it uses `CONCLAVE_URL`. */
export function nestFile(endpoint: string | undefined, { env, app, namespace, path, value }: First): string {
  const name = classOf(namespace);
  const property = propertyOf(path);
  const [type, validator] = declarationOf(typedValue(value));
  const options =
    endpoint === undefined
      ? ''
      : `{ endpoints: [${quoted(endpoint)}], app: ${quoted(app)}, env: ${quoted(env)}, scope: 'app' }`;
  return `import { type ConfigRef } from '@conclave/client';
import { ConclaveModule, ConfigClass, ConfigKey, InjectConfig } from '@conclave/client/nest';
import { Injectable, Module } from '@nestjs/common';
import { ${validator} } from 'class-validator';

@ConfigClass({ namespace: ${quoted(namespace)} })
export class ${name}Config {
  @ConfigKey(${quoted(path)}) @${validator}() readonly ${property}!: ${type};
}

@Injectable()
export class ${name}Service {
  constructor(@InjectConfig(${name}Config) config: ConfigRef<${name}Config>) {
    console.log('${property} is', config.value.${property});
    config.changes$.subscribe(({ current }) => console.log('${property} is now', current.${property}));
  }
}

@Module({
  imports: [
    ConclaveModule.forRoot(${options}),
    ConclaveModule.forFeature([${name}Config]),
  ],
  providers: [${name}Service],
})
export class ${name}Module {}
`;
}

/** Every Nest project already has an `app.module.ts`. */
function moduleName(namespace: string): string {
  return `${namespace.toLowerCase() === 'app' ? 'app-settings' : namespace}.module`;
}

export function modulePath({ namespace }: First): string {
  return `src/${moduleName(namespace)}.ts`;
}

/** The lines that add the module to the application. */
export function moduleImport({ namespace }: First): string {
  const module = `${classOf(namespace)}Module`;
  return `import { ${module} } from './${moduleName(namespace)}.js';\n// @Module({ imports: [${module}, …] })`;
}
