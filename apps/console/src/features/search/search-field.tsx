import { Icon } from '../../parts/icons.js';
import { useTexts } from '../../texts/texts.js';

export const isMac = /Mac|iPhone|iPad/.test(navigator.platform);
export const searchKey = isMac ? '⌘ K' : 'Ctrl K';

/** A button in the top bar that looks like a field, and opens the search. */
export function SearchField({ open }: { readonly open: () => void }) {
  const { say } = useTexts();
  return (
    <button type="button" className="find" aria-keyshortcuts={isMac ? 'Meta+K' : 'Control+K'} onClick={open}>
      <Icon shape="search" />
      <span className="grow cut">{say('searchHint')}</span>
      <kbd aria-hidden="true">{searchKey}</kbd>
    </button>
  );
}
