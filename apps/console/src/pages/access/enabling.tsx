import { type Securing } from '@conclave/center-api';
import { useState } from 'react';
import { center, queries } from '../../data/center.js';
import { useWrite } from '../../data/use-write.js';
import { Failure } from '../../parts/failure.js';
import { WriteButton } from '../../parts/write-button.js';
import { useTexts } from '../../texts/texts.js';
import { countWithoutLogin } from '../../features/access/program-groups.js';

/** Enables authentication. The form names the programs that would be shut out, and asks for consent to that. */
export function Enabling({ securing: { clients } }: { readonly securing: Securing }) {
  const { say } = useTexts();
  const without = countWithoutLogin(clients);
  const [accepted, setAccepted] = useState(0);
  // The consent was for fewer programs when others have appeared since.
  const isAccepted = accepted >= without;
  const enabling = useWrite({
    mutationFn: () => center().enableAuthentication({ mayShutOut: without }),
    // The gate asks for a login from now on.
    onSuccess: () => queries.invalidateQueries({ queryKey: ['session'] }),
    onError: () => queries.invalidateQueries({ queryKey: ['securing'] }),
  });
  return (
    <>
      <Failure error={enabling.error} />
      {without > 0 && (
        <div className="notice">
          <p>{say('shutOutText')}</p>
          <label className="row consent">
            <input
              type="checkbox"
              checked={isAccepted}
              onChange={({ target }) => setAccepted(target.checked ? without : 0)}
            />
            <strong>{say('shutOut', { count: without })}</strong>
          </label>
        </div>
      )}
      <WriteButton
        className="button primary"
        disabled={!isAccepted || enabling.isPending}
        onClick={() => enabling.mutate()}
      >
        {say('enable')}
      </WriteButton>
    </>
  );
}
