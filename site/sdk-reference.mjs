// Writes the SDK's reference as TypeDoc's own HTML. Hundreds of VitePress pages would take several times as long.
import { readFileSync } from 'node:fs';
import { join, posix } from 'node:path';
import { Application, Comment } from 'typedoc';
import { baseOf, repositoryRoot } from './pages.mjs';

const client = join(repositoryRoot, 'libs/client');
const base = baseOf(process.env);

/** @type {{ name: string, exports: Record<string, { 'conclave-source': string }> }} */
const manifest = JSON.parse(readFileSync(join(client, 'package.json'), 'utf8'));

const entryPoints = Object.entries(manifest.exports)
  .filter(([path]) => path !== './internal')
  .map(([path, files]) => ({
    specifier: posix.join(manifest.name, path),
    file: join(client, files['conclave-source']),
  }));

const app = await Application.bootstrap({
  name: 'Conclave SDK',
  entryPoints: entryPoints.map(({ file }) => file),
  tsconfig: join(import.meta.dirname, 'tsconfig.sdk.json'),
  // The build checks the types.
  skipErrorChecking: true,
  readme: 'none',
  excludeExternals: true,
  excludeInternal: true,
  excludeProtected: true,
  disableSources: true,
  basePath: repositoryRoot,
  navigationLinks: { Manual: base },
  navigation: { includeFolders: false },
  customCss: join(import.meta.dirname, 'sdk-reference.css'),
  highlightLanguages: ['typescript', 'javascript', 'json', 'shellscript', 'yaml'],
  validation: { notExported: false },
  logLevel: 'Warn',
});

// A `{@link}` to a declaration that exists but is not exported becomes plain text, which is what '#' means here.
app.converter.addUnknownSymbolResolver((_reference, _owner, part, symbol) =>
  part && symbol ? '#' : undefined,
);

const project = await app.convert();
if (project === undefined) process.exit(1);

for (const entry of project.children ?? []) {
  // TypeDoc names a module after its file, and users know it by what they import.
  const path = join(repositoryRoot, entry.name);
  const { specifier } = entryPoints.find(({ file }) => file.replace(/(\/index)?\.ts$/, '') === path) ?? {};
  if (specifier === undefined) throw new Error(`TypeDoc's module ${entry.name} is no entry point`);
  entry.name = specifier;
  // The preload has no exports, so its page would be empty.
  if (entry.name.endsWith('/register')) {
    const text = `The preload has no exports. Load it with \`node --import ${entry.name}\`, as [the manual](${base}guides/variables.html) describes.`;
    entry.comment = new Comment([{ kind: 'text', text }]);
  }
}

// A `{@link}` to a name that does not exist leaves no link in the HTML, so only this finds it.
app.validate(project);
await app.generateDocs(project, join(import.meta.dirname, 'dist/html/sdk'));
if (app.logger.hasErrors() || app.logger.validationWarningCount > 0) process.exitCode = 1;
