import { type AppToken } from '@conclave/center-api';
import { usageText } from '../../features/access/token-usage.js';
import { WriteButton } from '../../parts/write-button.js';
import { useTexts } from '../../texts/texts.js';
import { useAccessSearch } from './access-search.js';
import { RightsList } from '../../features/access/rights-list.js';
import { MissingScopeNotice } from '../../features/access/missing-scope-notice.js';

/** Shows what a token allows. */
export function TokenDetails({ token }: { readonly token: AppToken }) {
  const { name, app, env, rights } = token;
  const { say } = useTexts();
  const { go } = useAccessSearch();
  return (
    <>
      <div className="body">
        <dl className="facts">
          <dt>{say('app')}</dt>
          <dd>{app}</dd>
          <dt>{say('env')}</dt>
          <dd>{env}</dd>
          <dt>{say('usedBy')}</dt>
          <dd>{usageText(token, say)}</dd>
        </dl>
      </div>
      <MissingScopeNotice token={token} />
      <div className="body part">
        <h2>{say('tokenRights')}</h2>
        <RightsList rights={rights} />
      </div>
      <div className="body part row">
        <WriteButton className="button" onClick={() => go({ token: `${app}@${env}` })}>
          {say('giveAnother')}
        </WriteButton>
        <WriteButton className="button" onClick={() => go({ remove: name })}>
          {say('takeAway')}
        </WriteButton>
      </div>
    </>
  );
}
