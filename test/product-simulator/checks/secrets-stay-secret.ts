import { type PurgedCleartext } from '@conclave/center-api';
import { type Commit, entryOf } from '../model/model.js';
import { decrypted, differences, leavesOf, Secret, type Values } from '../model/values.js';
import { type Exchange, ns, type Request } from '../world/api.js';
import { nameOf, type Place } from '../world/cast.js';
import { Checker, type Export } from './checker.js';
import { editOf } from './edits.js';

const plantedSecret = /secret~[a-z]+~[a-z]+~\d+~/;

/** Planted cleartext appears only in a reveal, and a secret becomes cleartext only on request. */
export class SecretsStaySecret extends Checker {
  /** The plain values of the current request that replace secrets without asking for cleartext. */
  private replacements: readonly string[] = [];
  /** The paths of the secrets that the namespace had before the current import. */
  private keptPaths: readonly string[] = [];

  onRequest(request: Request): void {
    const edit = editOf(request);
    this.replacements = [];
    if (edit === undefined || edit.isSecret || edit.asksForCleartext) return;
    const draft = this.model.draft(edit);
    const current = this.model.published.document(edit.env, edit.name);
    const before = [...((draft ?? current)?.values ?? [])];
    const base = this.model.releases(edit).find(({ release }) => release === draft?.basedOn);
    // A later release removes a secret from the draft too, unless the draft has changed it.
    const isRemoved = (path: string, { cleartext }: Secret): boolean =>
      !(current?.values.get(path) instanceof Secret) && decrypted(base?.values.get(path)) === cleartext;
    this.keptPaths = before.flatMap(([path, value]) =>
      value instanceof Secret && !isRemoved(path, value) ? path : [],
    );
    // A draft may be older than the current release, so only paths that both encrypt are certain.
    const documents = [draft ?? current, current].map((document) => leavesOf(document?.values ?? new Map()));
    const replaced = [...edit.leaves].filter(([path]) =>
      documents.every((leaves) => leaves.get(path) instanceof Secret),
    );
    this.replacements = replaced.map(([, value]) => String(value));
  }

  onExchange({ route, params = {}, text, result, meaning }: Exchange): void {
    if (route !== `POST ${ns}/secrets/reveal`) this.scan(text, 'response', route);
    if (result === undefined) return;
    const place = {
      env: params['env'],
      name: nameOf({ app: params['app'], namespace: params['namespace'] }),
    };
    if (meaning !== undefined && route === `PUT ${ns}/draft`)
      this.checkImport(place, Object.keys(meaning.set));
    if (route === `POST ${ns}/secrets/purge`) this.checkPurge(place, result as PurgedCleartext);
    if (route === `POST ${ns}/keys/retire` && this.model.dataKeys(place).length > 1 && text.includes('[]'))
      this.report(
        'retire-keeps-key',
        `retiring succeeded for ${place.name}, and retired none of its old keys`,
      );
  }

  onWebhook(name: string, body: string): void {
    this.scan(body, 'webhook', name);
  }

  onExport({ env, name, file }: Export): void {
    this.scan(file?.content ?? '', 'export', `the export of ${env}/${name}`);
  }

  override onCommit(commit: Commit): void {
    for (const [key, text = ''] of commit.writes) {
      this.scan(text, 'store', key);
      if (this.replacements.some((value) => text.includes(value)))
        this.report('plain-value-replaces-secret', `${key} has cleartext at a path that was encrypted`);
    }
    if (entryOf(commit, 'rolled-back') !== undefined)
      for (const place of commit.released) this.checkRollback(commit, place);
  }

  private scan(text: string, medium: string, where: string): void {
    if (plantedSecret.test(text)) this.report(`cleartext-in-${medium}`, `${where} contains a secret`);
  }

  private checkImport(place: Place, imported: readonly string[]): void {
    const { values } = this.model.draft(place) ?? this.model.published.document(place.env, place.name)!;
    for (const path of this.keptPaths.filter((each) => !(values.get(each) instanceof Secret)))
      this.report('import-drops-secret', `an import left ${place.name} without its secret ${path}`);
    // The scans miss a value that was not planted as a secret, but is encrypted because it replaces one.
    const secrets = imported.map((path) => values.get(path)).filter((value) => value instanceof Secret);
    for (const path of imported) {
      const value = values.get(path);
      if (typeof value === 'string' && secrets.some(({ cleartext }) => value.includes(cleartext)))
        this.report('import-exposes-secret', `${place.name} ${path} includes a secret, and is not encrypted`);
    }
  }

  private checkRollback({ before, after }: Commit, place: Place): void {
    const [old, next] = [before, after].map((state): Values => state.document(place.env, place.name)!.values);
    const exposed = differences(old, next).find(
      (each) => each.before instanceof Secret && typeof each.after === 'string',
    );
    if (exposed !== undefined)
      this.report('rollback-decrypts', `a rollback made ${place.name} ${exposed.path} cleartext`);
    const newest = this.model.dataKeys(place).at(-1);
    const keysOf = (values: Values): readonly string[] =>
      [...leavesOf(values).values()].flatMap((leaf) => (leaf instanceof Secret ? leaf.keyId : []));
    // Instances may lack a key that has not been released yet.
    if (keysOf(old).some((key) => key === newest) && keysOf(next).some((key) => key !== newest))
      this.report('rollback-uses-old-key', `a rollback of ${place.name} made an old data key current again`);
  }

  private checkPurge(place: Place, { releases }: PurgedCleartext): void {
    const current = leavesOf(this.model.published.document(place.env, place.name)!.values);
    for (const { release, values } of this.model.releases(place)) {
      const kept = [...leavesOf(values)].find(
        ([path, leaf]) => typeof leaf === 'string' && current.get(path) instanceof Secret,
      );
      if (kept !== undefined)
        this.report(
          'purge-keeps-cleartext',
          `a purge deleted ${releases.length} releases of ${place.name}, but ${release} has cleartext at ${kept[0]}`,
        );
    }
  }
}
