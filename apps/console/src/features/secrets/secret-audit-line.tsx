import { type ActivityEntry } from '@conclave/center-api';
import { parseRef, refText } from '@conclave/config-model';
import { secretsEn } from '../../texts/secrets.js';
import { useTexts } from '../../texts/texts.js';

type ActionText = Extract<keyof typeof secretsEn, `secretAction_${string}`>;
type ActionOf<Key> = Key extends `secretAction_${infer Action}` ? Action : never;

export function isSecretAction(action: string): action is ActionOf<ActionText> {
  return `secretAction_${action}` in secretsEn;
}

/** The sentence for an audit entry about secrets or keys. */
export function SecretAuditLine({ entry }: { readonly entry: ActivityEntry }) {
  const { say } = useTexts();
  const { action, app, namespace, drafts, subject = '', detail = '' } = entry;
  const name =
    drafts?.map(parseRef).map(refText).join(say('listSeparator')) ??
    [app, namespace].filter((part) => part !== undefined).join('/');
  return <div className="cut">{say(`secretAction_${action}` as ActionText, { name, subject, detail })}</div>;
}
