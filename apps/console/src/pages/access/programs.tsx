import { type Securing } from '@conclave/center-api';
import { useUrlText } from '../../parts/use-url-text.js';
import { useTexts } from '../../texts/texts.js';
import { useAccessSearch } from './access-search.js';
import { groupPrograms, isProgramFound } from '../../features/access/program-groups.js';
import { ProgramTable } from './program-table.js';

/** The number of groups from which on there is a filter. */
const filterFrom = 8;

/** Lists the programs that use the store, and what they lack. */
export function Programs({ securing: { clients, silentMembers } }: { readonly securing: Securing }) {
  const { say } = useTexts();
  const { search, go } = useAccessSearch();
  const { filter = '' } = search;
  const field = useUrlText(filter, (text) => go({ filter: text }));
  const all = groupPrograms(clients);
  const found = all.filter((group) => isProgramFound(group, filter));
  return (
    <>
      {silentMembers.length > 0 && (
        <p className="notice">{say('silentMembers', { names: silentMembers.join(say('listSeparator')) })}</p>
      )}
      {(all.length >= filterFrom || filter !== '') && (
        <input
          className="field program-filter"
          type="search"
          aria-label={say('findPrograms')}
          placeholder={say('findPrograms')}
          {...field}
        />
      )}
      {found.length === 0 ? (
        <div className="sheet empty">{say(all.length === 0 ? 'programsEmpty' : 'noSuchProgram')}</div>
      ) : (
        <ProgramTable groups={found} />
      )}
    </>
  );
}
