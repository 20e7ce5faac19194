import { type ChangeEnv, type Env } from '@conclave/center-api';
import { useQuery } from '@tanstack/react-query';
import { Link } from '@tanstack/react-router';
import { useState } from 'react';
import { useWrite } from '../../data/use-write.js';
import { ProtectEnv } from '../../features/approval/protect-env.js';
import { center, read } from '../../data/center.js';
import { NameForm } from '../../features/config/new-names.js';
import { Failure, Skeleton } from '../../parts/failure.js';
import { useDenial, WriteButton } from '../../parts/write-button.js';
import { EnforcePreflight } from '../../features/preflight/enforce-preflight.js';
import { PolicySettings } from '../../features/release/policy-settings.js';
import { useTexts } from '../../texts/texts.js';
import { DescriptionForm } from '../../features/lifecycle/description-form.js';
import { ownerOf, reloadNames } from '../../features/lifecycle/lifecycle-queries.js';
import { ObjectActions } from '../../features/lifecycle/object-actions.js';

const allEnvs = ownerOf({ kind: 'env', env: '*' });

export function EnvironmentsPage() {
  const { say } = useTexts();
  const envs = useQuery(read.envs());
  const [isCreating, setIsCreating] = useState(false);
  return (
    <>
      <div className="title">
        <div className="grow">
          <h1>{say('environments')}</h1>
          <p>{say('environmentsText')}</p>
        </div>
        <Link to="/-/deleted" className="button quiet">
          {say('deletedItems')}
        </Link>
        <WriteButton className="button" needs={allEnvs} onClick={() => setIsCreating(true)}>
          {say('newEnv')}
        </WriteButton>
      </div>
      <Failure error={envs.error} retry={() => void envs.refetch()} />
      {envs.isPending && <Skeleton />}
      {envs.data?.length === 0 && <div className="sheet empty">{say('noEnvs')}</div>}
      <div className="settings">
        {envs.data?.map((env, at, all) => (
          <EnvPanel key={env.name} env={env} position={at + 1} count={all.length} />
        ))}
      </div>
      {isCreating && <NewEnv onClose={() => setIsCreating(false)} />}
    </>
  );
}

function NewEnv({ onClose }: { readonly onClose: () => void }) {
  const { say } = useTexts();
  const [isProduction, setIsProduction] = useState(false);
  const create = async (name: string): Promise<void> => {
    await center().createEnv({ name, isProduction: isProduction || undefined });
    await reloadNames();
  };
  return (
    <NameForm title={say('newEnv')} needs={() => allEnvs} onClose={onClose} create={create}>
      <label className="row">
        <input
          type="checkbox"
          checked={isProduction}
          onChange={({ target }) => setIsProduction(target.checked)}
        />
        {say('production')}
      </label>
      <p className="small dim">{say('policyProductionNote')}</p>
    </NameForm>
  );
}

function EnvPanel({
  env: { name, isProduction, enforcePreflight = false, description = '' },
  position,
  count,
}: {
  readonly env: Env;
  readonly position: number;
  readonly count: number;
}) {
  const { say } = useTexts();
  const object = { kind: 'env', env: name } as const;
  const denial = useDenial(ownerOf(object));
  const { mutate, isPending, error } = useWrite({
    mutationFn: (change: ChangeEnv) => center().lifecycle.changeEnv(name, change),
    onSuccess: reloadNames,
  });
  return (
    <section className="panel" aria-label={name}>
      <h2>
        <Link to="/$env" params={{ env: name }}>
          {name}
        </Link>
      </h2>
      <div className="body">
        <Failure error={error} />
        <DescriptionForm
          description={description}
          needs={ownerOf(object)}
          isSaving={isPending}
          save={(text) => mutate({ description: text })}
        />
        <ProtectEnv env={name} />
        <EnforcePreflight
          isEnforced={enforcePreflight}
          denial={denial}
          onChange={(isEnforced) => mutate({ enforcePreflight: isEnforced })}
        />
        <PolicySettings env={name} isProduction={isProduction} denial={denial} />
        <div className="row lifecycle-part">
          <label className="row grow" title={denial}>
            <input
              type="checkbox"
              checked={isProduction}
              disabled={denial !== undefined}
              onChange={({ target }) => mutate({ isProduction: target.checked })}
            />
            {say('production')}
          </label>
          <WriteButton
            className="button quiet"
            needs={allEnvs}
            disabled={isPending || position === 1}
            onClick={() => mutate({ position: position - 1 })}
          >
            {say('moveEnvUp')}
          </WriteButton>
          <WriteButton
            className="button quiet"
            needs={allEnvs}
            disabled={isPending || position === count}
            onClick={() => mutate({ position: position + 1 })}
          >
            {say('moveEnvDown')}
          </WriteButton>
          <ObjectActions env={name} object={object} />
        </div>
      </div>
    </section>
  );
}
