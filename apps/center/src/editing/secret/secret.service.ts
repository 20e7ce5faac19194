import {
  CenterError,
  type RevealedSecret,
  type RevealSecret,
  type SavedSecrets,
  type SecretValue,
  type SetSecrets,
} from '@conclave/center-api';
import {
  checkEdits,
  type ConfigValue,
  type DocumentText,
  exposedValues,
  isSealed,
  type NamespaceId,
  parseStored,
  plainPath,
  refText,
  secretsOf,
  valueAt,
} from '@conclave/config-model';
import { Injectable } from '@nestjs/common';
import { currentText, DocumentSecrets } from '../../pipeline/keys/document-secrets.js';
import { misplacedError } from '../../pipeline/keys/namespace-cipher.js';
import { type Principal } from '../../platform/access/principal.js';
import { changedValues } from '../../platform/namespace/changed-values.js';
import { readNamespace, readRelease } from '../../platform/namespace/stored-namespace.js';
import { StoreClient } from '../../platform/runtime/runtime.js';
import { StoreWriter } from '../../platform/store/store-writer.js';
import { DraftService, type TextChange } from '../draft/draft.service.js';
import { effectiveDraft } from '../draft/effective-draft.js';

/** Encrypts values into drafts, and reveals them. */
@Injectable()
export class SecretService {
  constructor(
    private readonly client: StoreClient,
    private readonly drafts: DraftService,
    private readonly documents: DocumentSecrets,
    private readonly writer: StoreWriter,
  ) {}

  async set(principal: Principal, id: NamespaceId, { secrets }: SetSecrets): Promise<SavedSecrets> {
    principal.check('editor', [id]);
    checkEdits(new Map(secrets.map(({ path }) => [path, ''])));
    let wasReleasedInCleartext = false;
    const encrypt: TextChange = async (before, stored) => {
      const values = new Map(secrets.flatMap((secret) => cleartextOf(before, secret)));
      const current = currentText(stored);
      checkNotReplaced(secrets, before, current, await this.documents.inRollout(id));
      wasReleasedInCleartext = current !== undefined && exposedValues(current, secrets).size > 0;
      const cipher = await this.documents.forEncrypting(id);
      return cipher.write(before, values, [...secretsOf(before), ...secretsOf(current)]);
    };
    const chosenPaths = secrets.flatMap(({ path, value }) => (value === undefined ? [] : [path]));
    const draft = await this.drafts.rewrite(principal, id, encrypt, { chosenPaths: new Set(chosenPaths) });
    return { draft, wasReleasedInCleartext };
  }

  /** The audit entry is durable before the value is returned. */
  async reveal(principal: Principal, id: NamespaceId, { path, from }: RevealSecret): Promise<RevealedSecret> {
    principal.check('revealer', [id]);
    const document = await this.document(id, from);
    const text = document && valueIn(document, path);
    const secret = secretsOf(document).find((each) => each.text === text);
    if (secret === undefined) {
      const place =
        from === undefined ? 'the current release' : from === 'draft' ? 'the draft' : `release ${from}`;
      const message = `${place} of ${refText(id)} has no value at '${path}' that the config center encrypted; check the path`;
      throw new CenterError({ code: 'not-found', message, field: 'path' });
    }
    const value = (await this.documents.forDecrypting(id)).decrypt(secret);
    if (value === undefined) throw misplacedError(id, secret);
    const { env, app, namespace } = id;
    await this.writer.record(principal.actor, {
      action: 'secret-revealed',
      env,
      app,
      namespace,
      subject: path,
    });
    return { value };
  }

  private async document(id: NamespaceId, from: string | undefined): Promise<DocumentText | undefined> {
    const stored = await readNamespace(this.client, id);
    if (from === undefined) return currentText(stored);
    return from === 'draft'
      ? effectiveDraft(this.client, stored)
      : readRelease(this.client, id, BigInt(from));
  }
}

function valueIn({ format, content }: DocumentText, path: string): ConfigValue | undefined {
  const { values, tree } = parseStored(format, content);
  return values.get(path) ?? valueAt(tree, path);
}

/** Empty for a value that is already encrypted. */
/** After the promotion, the draft would have the previous value in a form that no diff shows. */
function checkNotReplaced(
  secrets: readonly SecretValue[],
  draft: DocumentText,
  current: DocumentText | undefined,
  rollout: DocumentText | undefined,
): void {
  if (current === undefined || rollout === undefined) return;
  const changed = (document: DocumentText): readonly string[] =>
    changedValues(current, document).map(({ path }) => plainPath(path));
  const edited = new Set(changed(draft));
  const replaced = changed(rollout).filter((path) => !edited.has(path));
  const outdated = secrets.find(
    ({ path, value }) =>
      value === undefined && replaced.some((each) => `${plainPath(path)}.`.startsWith(`${each}.`)),
  );
  if (outdated === undefined) return;
  const message = `a running rollout changes '${outdated.path}'; nothing was changed; promote or abort it first, or set the secret with its value`;
  throw new CenterError({ code: 'conflict', message });
}

function cleartextOf(
  draft: DocumentText,
  { path, value }: SecretValue,
): readonly (readonly [string, string])[] {
  if (value !== undefined) return [[path, value]];
  const present = valueIn(draft, path);
  if (typeof present === 'number') return [[path, String(present)]];
  if (typeof present === 'string') return isSealed(present) ? [] : [[path, present]];
  const problem = present === undefined ? 'has no value' : 'is not a string, and secrets are strings';
  const message = `'${path}' ${problem}; nothing was changed; set the secret with its value`;
  throw new CenterError({ code: 'invalid', message, field: 'path' });
}
