import { useQuery } from '@tanstack/react-query';
import { Link } from '@tanstack/react-router';
import { center, read } from '../../data/center.js';
import { useWrite } from '../../data/use-write.js';
import { Failure, Skeleton } from '../../parts/failure.js';
import { useTexts } from '../../texts/texts.js';
import { DescriptionForm } from './description-form.js';
import { ownerOf, reloadNames } from './lifecycle-queries.js';
import { ObjectPanel } from './object-actions.js';

/** The page of an app while no namespace is selected. */
export function AppSettings({ env, app }: { readonly env: string; readonly app: string }) {
  const { say } = useTexts();
  const apps = useQuery(read.apps());
  const found = apps.data?.find(({ name }) => name === app);
  const object = { kind: 'app', app } as const;
  const changing = useWrite({
    mutationFn: (description: string) => center().lifecycle.changeApp(app, { description }),
    onSuccess: reloadNames,
  });
  if (found === undefined) {
    return (
      <div className="grow">
        <Failure error={apps.error} />
        {apps.isPending && <Skeleton />}
        {apps.isSuccess && (
          <div className="empty">
            {say('appNotFound', { app })}
            {say('sentenceGap')}
            <Link to="/-/deleted" className="link">
              {say('showDeleted')}
            </Link>
          </div>
        )}
      </div>
    );
  }
  return (
    <div className="grow">
      <div className="settings">
        <section className="panel">
          <h2>{say('aboutTitle')}</h2>
          <div className="body">
            <Failure error={changing.error} />
            <DescriptionForm
              description={found.description ?? ''}
              needs={ownerOf(object)}
              isSaving={changing.isPending}
              save={changing.mutate}
            />
          </div>
        </section>
        <ObjectPanel env={env} object={object} />
      </div>
    </div>
  );
}
