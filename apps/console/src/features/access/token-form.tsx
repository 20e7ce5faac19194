import { type CreateAppToken, type KeyRight, type NewAppToken, type UsedRight } from '@conclave/center-api';
import { type UseMutationResult, useQuery } from '@tanstack/react-query';
import { type ReactElement, useState } from 'react';
import { read } from '../../data/center.js';
import { Failure, Skeleton } from '../../parts/failure.js';
import { isUnknownName } from '../../parts/unknown-name.js';
import { useDenial, WriteButton } from '../../parts/write-button.js';
import { useTexts } from '../../texts/texts.js';
import { chosenRights, FurtherRights, noFurtherRights } from './further-rights.js';
import { isSameRight, keyText } from './key-text.js';
import { type AppInEnv } from './program-groups.js';
import { RightsList } from './rights-list.js';

export type TokenChoices = Pick<CreateAppToken, 'rights' | 'allowUnknown'>;

/** Asks what a new token allows. The rights that the app uses today are ticked. */
export function TokenForm({
  of: { app, env },
  making,
  onClose,
}: {
  readonly of: AppInEnv;
  readonly making: UseMutationResult<NewAppToken, Error, TokenChoices>;
  readonly onClose: () => void;
}) {
  const { say } = useTexts();
  const rights = useQuery(read.appRights(env, app));
  const isRoot = useDenial('root') === undefined;
  const [left, setLeft] = useState<readonly KeyRight[]>([]);
  const [further, setFurther] = useState(noFurtherRights);
  if (rights.data === undefined) {
    if (rights.error === null) return <Skeleton rows={3} />;
    return <Failure error={rights.error} retry={() => void rights.refetch()} />;
  }
  const { always, used } = rights.data;
  const isLeft = (right: KeyRight): boolean => left.some((each) => isSameRight(each, right));
  const toggle = (right: KeyRight): void =>
    setLeft(isLeft(right) ? left.filter((each) => !isSameRight(each, right)) : [...left, right]);
  const wanted = [...used.filter((right) => !isLeft(right)), ...chosenRights(further)].map(
    ({ key, isPrefix, access }): KeyRight => ({ key, isPrefix, access }),
  );
  const choices = { rights: isRoot ? wanted : [] };
  return (
    <>
      <p>{say('tokenAlways')}</p>
      <details className="small dim">
        <summary>{say('asKeys')}</summary>
        <RightsList rights={always} />
      </details>
      {isRoot ? (
        <>
          <h2 className="token-part">{say('usedToday')}</h2>
          {used.length === 0 ? (
            <p className="dim">{say('nothingUsed')}</p>
          ) : (
            <UsedRights used={used} isLeft={isLeft} toggle={toggle} />
          )}
          <FurtherRights choice={further} set={setFurther} />
        </>
      ) : (
        <OmittedRights used={used} />
      )}
      <Failure error={making.error} />
      <div className="row token-part">
        <WriteButton
          className="button primary"
          disabled={making.isPending}
          onClick={() => making.mutate(choices)}
        >
          {say('createToken')}
        </WriteButton>
        {isUnknownName(making.error) && (
          <WriteButton className="button" onClick={() => making.mutate({ ...choices, allowUnknown: true })}>
            {say('createTokenAnyway')}
          </WriteButton>
        )}
        <button type="button" className="button" onClick={onClose}>
          {say('cancel')}
        </button>
      </div>
    </>
  );
}

/** A token that an app's admin creates has only the standard permissions. */
function OmittedRights({ used }: { readonly used: readonly UsedRight[] }): ReactElement {
  const { say } = useTexts();
  if (used.length === 0) return <p className="dim token-part">{say('tokenExtrasNeedRoot')}</p>;
  return (
    <>
      <p className="notice token-part">{say('tokenUsedNeedRoot')}</p>
      <RightsList rights={used} />
    </>
  );
}

function UsedRights({
  used,
  isLeft,
  toggle,
}: {
  readonly used: readonly UsedRight[];
  readonly isLeft: (right: KeyRight) => boolean;
  readonly toggle: (right: KeyRight) => void;
}) {
  const { say } = useTexts();
  return (
    <div className="used-rights">
      {used.map((right) => (
        <label key={`${right.use} ${right.access} ${keyText(right)}`} className="row" title={keyText(right)}>
          <input type="checkbox" checked={!isLeft(right)} onChange={() => toggle(right)} />
          <span className="dim use">{say(`use_${right.use}`)}</span>
          <span className="mono grow cut">{right.use === 'keys' ? keyText(right) : right.name}</span>
          {right.use === 'keys' && <span className="small dim">{say(`access_${right.access}`)}</span>}
        </label>
      ))}
    </div>
  );
}
