import { CenterError, type SecretChoices } from '@conclave/center-api';
import { plainPath } from '@conclave/config-model';
import { type ReactElement, type ReactNode } from 'react';
import { Failure } from '../../parts/failure.js';
import { WriteButton } from '../../parts/write-button.js';
import { useTexts } from '../../texts/texts.js';

export type SecretAnswer = Pick<SecretChoices, 'encrypt' | 'cleartextPaths'>;

interface SaveFailureProps {
  readonly error: unknown;
  /** Repeats the write with the user's choice. */
  readonly answer: (answer: SecretAnswer) => void;
  readonly retry?: () => void;
  /** Further buttons. */
  readonly children?: ReactNode;
}

/** True when the center has rejected a write until the user chooses how to store its new secrets. */
export function needsAnswer(error: unknown): error is CenterError & { readonly paths: readonly string[] } {
  return error instanceof CenterError && error.paths !== undefined;
}

export function withAnswer<Write extends SecretChoices>(
  write: Write,
  { encrypt, cleartextPaths }: SecretAnswer,
): Write {
  return {
    ...write,
    ...(encrypt && { encrypt: [...(write.encrypt ?? []), ...encrypt] }),
    ...(cleartextPaths && { cleartextPaths: [...(write.cleartextPaths ?? []), ...cleartextPaths] }),
  };
}

/** Shows why a draft was not saved. For new values that look like secrets, it asks how to store them. */
export function SaveFailure({ error, answer, retry, children }: SaveFailureProps): ReactElement {
  const { say } = useTexts();
  if (!needsAnswer(error))
    return (
      <Failure error={error} retry={retry}>
        {children}
      </Failure>
    );
  const { paths, reason } = error;
  const canEncrypt = reason !== 'no-master-key';
  const names = paths.map((path) => plainPath(path) || say('secretWholeText')).join(say('listSeparator'));
  return (
    <div className="notice row question secret-question" role="alert">
      <span className="grow">
        {say(canEncrypt ? 'secretQuestion' : 'secretQuestionNoKeyring', { paths: names })}
      </span>
      {canEncrypt && (
        <WriteButton className="button primary" onClick={() => answer({ encrypt: paths })}>
          {say('secretEncryptAndSave')}
        </WriteButton>
      )}
      <WriteButton className="button" onClick={() => answer({ cleartextPaths: paths })}>
        {say('secretSaveCleartext')}
      </WriteButton>
      {children}
    </div>
  );
}
