import { type Found, groupOfFound } from '@conclave/center-api';
import { plainPath } from '@conclave/config-model';
import { type useRouter } from '@tanstack/react-router';
import { nameOf } from '../../parts/review.js';
import { type Say } from '../../texts/texts.js';
import { type Hit } from './hit.js';

type Router = Pick<ReturnType<typeof useRouter>, 'buildLocation'>;

/** Converts a search result of the center into a line with its address. */
export function hitOf(found: Found, env: string, router: Router, say: Say): Hit {
  const { kind, app, namespace = '', path = '', release = '', instance = '', text } = found;
  const name = namespace === '' ? app : `${app} / ${namespace}`;
  const group = groupOfFound(found);
  const id = [group, app, namespace, path, release, instance].join('/');
  const params = { env: found.env ?? env, app, namespace };
  const at = (search: NamespaceSearch): string =>
    router.buildLocation({ to: '/$env/$app/$namespace', params, search }).publicHref;
  switch (kind) {
    case 'app':
      return { id, group: kind, title: app, text, go: appAddress(router, params) };
    case 'namespace':
      return { id, group: kind, title: name, text, go: at({}) };
    case 'value': {
      const { inheritedFrom: base } = found;
      const place = base === undefined ? name : say('searchInherited', { name, base: nameOf(base) });
      return path === ''
        ? { id, group, title: place, text, go: at({ view: 'text' }) }
        : { id, group, title: plainPath(path), place, text, go: at({ key: path }) };
    }
    case 'release': {
      const title = `${name} ${say('release', { number: release })}`;
      return { id, group: kind, title, text, go: at({ view: 'history', release }) };
    }
    case 'instance': {
      const search = { open: `${app}/${instance}` };
      const go = router.buildLocation({ to: '/$env/-/instances', params, search }).publicHref;
      return { id, group: kind, title: instance, place: app, text, go };
    }
  }
}

type NamespaceSearch =
  | { readonly view?: 'text' }
  | { readonly view: 'history'; readonly release: string }
  | { readonly key: string };

function appAddress(router: Router, params: { readonly env: string; readonly app: string }): string {
  return router.buildLocation({ to: '/$env/$app', params }).publicHref;
}
