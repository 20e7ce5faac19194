import { type NewAppToken, tokenUrl } from '@conclave/center-api';
import { type UseMutationResult } from '@tanstack/react-query';
import { Copyable } from '../../parts/copyable.js';
import { Failure } from '../../parts/failure.js';
import { WriteButton } from '../../parts/write-button.js';
import { useTexts } from '../../texts/texts.js';
import { shellWord } from '../../parts/shell-commands.js';

/** The `CONCLAVE_URL` of a new token. It contains the app key, whose audited reveal needs a request by the user. */
export function ConnectionUrl({
  made,
  revealing,
}: {
  readonly made: NewAppToken;
  readonly revealing: UseMutationResult<string | undefined, Error, void>;
}) {
  const { say } = useTexts();
  if (!revealing.isSuccess) {
    return (
      <div className="token-part">
        <p className="dim">{say('urlOffer')}</p>
        <Failure error={revealing.error} />
        <WriteButton className="button" disabled={revealing.isPending} onClick={() => revealing.mutate()}>
          {say('urlShow')}
        </WriteButton>
      </div>
    );
  }
  const { url, isCaMissing } = tokenUrl(made, { centerUrl: location.origin, key: revealing.data });
  const command = `conclave tokens create ${shellWord(made.app)} --env ${shellWord(made.env)} --url --cacert ca.pem`;
  return (
    <div className="token-part connection-url">
      <Copyable text={`CONCLAVE_URL=${shellWord(url)}`} />
      <p className="dim token-part">{say('urlUse')}</p>
      {revealing.data === undefined && <p className="notice">{say('urlNoKey')}</p>}
      {isCaMissing && <p className="notice">{say('urlNoCa', { command })}</p>}
    </div>
  );
}
