import ts from 'typescript';
import { anchorOf, code, table } from './markdown.js';
import { sdkEntries } from './sdk-entries.js';

/** The exported option types by section, each with the place where an application passes it. */
const sections: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  Client: {
    ClientOptions: '`createClient()`',
    TlsFiles: '`tls`, with PEM files',
    TlsOptions: '`tls`, with PEM content',
    MigrationOptions: 'Scopes',
    CloseOptions: '`client.close()`',
  },
  Configuration: {
    ConfigOptions: '`config`',
    ChangeOptions: 'Change handlers',
    OnChangeOptions: '`config.onChange()`',
    ConfigClassOptions: 'Config classes',
    ConfigPropertyOptions: 'Config properties and `@ConfigKey`',
  },
  'Locks and semaphores': {
    LockOptions: '`mutex()` and `rwlock()`',
    SemaphoreOptions: '`semaphore()`',
    AcquireOptions: '`acquire()`',
    RunOptions: '`run()`',
    SessionOptions: '`session()`',
  },
  Elections: {
    ElectionOptions: '`election()`',
    CampaignOptions: '`campaign()`',
    ParticipateOptions: '`participate()`',
    RunAsLeaderOptions: '`runAsLeader()`',
    ResignOptions: '`resign()`',
  },
  Jobs: { JobOptions: '`schedules.job()`' },
  'NestJS module': {
    ConclaveModuleOptions: '`forRoot()`',
    ConclaveModuleAsyncOptions: '`forRootAsync()`',
    FeatureOptions: '`forFeature()`',
  },
  'NestJS decorators': {
    DecoratedClassOptions: '`@ConfigClass`',
    InjectConfigOptions: '`@InjectConfig`',
    InjectOptions: '`@InjectConclave`, `@InjectLock` and `@InjectElection`',
    OnConfigChangeOptions: '`@OnConfigChange`',
    RolloutHealthCheckOptions: '`@RolloutHealthCheck`',
    WithLockOptions: '`@WithLock`',
    LeaderOnlyOptions: '`@LeaderOnly`',
    RoleEventOptions: '`@OnElected` and `@OnDeposed`',
    LeaderGuardOptions: '`LeaderGuard()`',
    CronOptions: 'Schedules',
    LeaderCronOptions: '`@LeaderCron`',
    CronOnceOptions: '`@CronOnce`',
    ConfiguredCronOptions: '`@CronOnce` with a config class',
  },
};

const titles = new Map(Object.values(sections).flatMap((types) => Object.entries(types)));

/** Renders the SDK's options from their types and doc comments. */
export function optionTables(): string {
  const { checker, exports } = sdkEntries();
  const exported = [...exports.values()].flat();
  const typeOf = (name: string): ts.Type => {
    const symbol = exported.find((each) => each.name === name);
    if (symbol === undefined) throw new Error(`the SDK does not export ${name}; update option-tables.ts`);
    return checker.getDeclaredTypeOfSymbol(symbol);
  };
  const subsection = (name: string): string => {
    const type = typeOf(name);
    const options = type.getProperties();
    const bases = basesOf(type);
    const inherited = bases.flatMap((base) => typeOf(base).getProperties().map(declarationOf));
    // The compiler lists a base type's members last, but they are the essential ones, such as `endpoints`.
    const isDirect = (each: ts.Symbol): number =>
      Number(checker.getTypeAtLocation(declarationOf(each).parent) === type);
    const own = options
      .filter((each) => !inherited.includes(declarationOf(each)))
      .sort((a, b) => isDirect(a) - isDirect(b));
    const links = bases.map((base) => baseLink(base, typeOf(base).getProperties(), options));
    return [
      `### ${titles.get(name)}\n`,
      ...(links.length === 0 ? [] : [`Also accepts the options of ${links.join(' and ')}.\n`]),
      table(
        ['Option', 'Type', 'Default', 'Meaning'],
        own.flatMap((each) => optionRows(each, checker)),
      ),
    ].join('\n');
  };
  return Object.entries(sections)
    .flatMap(([title, types]) => [`## ${title}\n`, ...Object.keys(types).map(subsection)])
    .join('\n');
}

/** The base types that have their own table, also inside `Omit` and `Partial`. */
function basesOf(type: ts.Type): string[] {
  return (type.isIntersection() ? type.types : (type.getBaseTypes() ?? []))
    .map((base) => (base.aliasTypeArguments?.[0] ?? base).symbol.name)
    .filter((name) => titles.has(name));
}

function baseLink(base: string, baseOptions: readonly ts.Symbol[], options: readonly ts.Symbol[]): string {
  const title = titles.get(base)!;
  const omitted = baseOptions.filter(({ name }) => !options.some((each) => each.name === name));
  const link = `[${title}](#${anchorOf(title)})`;
  return omitted.length === 0 ? link : `${link} (except ${omitted.map(({ name }) => code(name)).join(', ')})`;
}

function declarationOf(option: ts.Symbol): ts.PropertySignature {
  return option.declarations![0] as ts.PropertySignature;
}

/**
 * Returns the row of an option, followed by those of its nested options.
 *
 * @throws when a doc comment is missing, or when that of an optional value does not end with its default.
 */
export function optionRows(option: ts.Symbol, checker: ts.TypeChecker, prefix = ''): string[][] {
  const declaration = declarationOf(option);
  const name = prefix + option.name;
  const comment = ts.displayPartsToString(option.getDocumentationComment(checker)).replaceAll(/\s+/g, ' ');
  const [, meaning = comment, stated] = /^(.+)(?:; default|\. Default):? (.+)\.$/.exec(comment) ?? [];
  const fallback = declaration.questionToken === undefined ? 'required' : stated;
  const nested = nestedOptions(declaration.type!, checker).flatMap((each) =>
    optionRows(each, checker, `${name}.`),
  );
  if (nested.length > 0 && fallback === undefined) return nested;
  if (comment === '' || fallback === undefined) {
    const file = declaration.getSourceFile().fileName;
    throw new Error(`${file}: ${name} needs a doc comment of the form "Meaning. Default: value."`);
  }
  return [[code(name), code(typeText(declaration.type!)), fallback, meaning.replace(/\.?$/, '.')], ...nested];
}

/** The members of an inline object type, or of an `…Options` type without its own table. */
function nestedOptions(node: ts.TypeNode, checker: ts.TypeChecker): ts.Symbol[] {
  if (ts.isUnionTypeNode(node)) return node.types.flatMap((each) => nestedOptions(each, checker));
  const name = node.getText();
  const isNested = ts.isTypeLiteralNode(node) || (/^\w+Options$/.test(name) && !titles.has(name));
  return isNested ? checker.getTypeFromTypeNode(node).getProperties() : [];
}

function typeText(node: ts.TypeNode): string {
  if (ts.isTypeLiteralNode(node)) return 'object';
  return ts
    .createPrinter({ removeComments: true })
    .printNode(ts.EmitHint.Unspecified, node, node.getSourceFile())
    .replace(/^readonly |^Readonly<(.*)>$/, '$1')
    .replaceAll(' | ', '|');
}
