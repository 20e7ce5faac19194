import './keys.css';
import { Fragment, useState } from 'react';
import { usePageDenial } from '../../features/frame/page-denial.js';
import { pages, storePages } from '../../features/frame/pages.js';
import { Ask } from '../../parts/ask.js';
import { searchKey } from '../../features/search/search-field.js';
import { useTexts } from '../../texts/texts.js';
import { areSingleKeysOn, switchSingleKeys } from '../../parts/single-keys.js';

/** Lists all shortcuts, with a switch that disables those without a modifier key. */
export function KeysDialog({ onClose }: { readonly onClose: () => void }) {
  const { say } = useTexts();
  const [isOn, setIsOn] = useState(areSingleKeysOn);
  const turn = (next: boolean): void => {
    switchSingleKeys(next);
    setIsOn(next);
  };
  const denialOf = usePageDenial();
  const pageText = (name: (typeof pages | typeof storePages)[number]['name']): string =>
    [say('keysPage', { page: say(name) }), denialOf(name)].filter(Boolean).join(' · ');
  const rows: readonly (readonly [keys: readonly string[], between: string, text: string])[] = [
    [[searchKey], '', say('searchTitle')],
    [['/'], '', say('keysFilter')],
    [['J', 'K', '↓', '↑'], ' ', say('keysMove')],
    [['Enter'], '', say('keysOpen')],
    [['E'], '', say('keysEdit')],
    [['R'], '', say('keysRelease')],
    ...[...pages, ...storePages].map(
      ({ name, letter }) => [['G', letter.toUpperCase()], ` ${say('keysThen')} `, pageText(name)] as const,
    ),
    [['?'], '', say('keysHelp')],
  ];
  return (
    <Ask title={say('keys')} onClose={onClose}>
      <dl className="keys">
        {rows.map(([keys, between, text]) => (
          <Fragment key={text}>
            <dt>
              {keys.map((key, at) => (
                <Fragment key={key}>
                  {at > 0 && <span className="small faint">{between}</span>}
                  <kbd>{key}</kbd>
                </Fragment>
              ))}
            </dt>
            <dd>{text}</dd>
          </Fragment>
        ))}
      </dl>
      <label className="row">
        <input type="checkbox" checked={isOn} onChange={({ target }) => turn(target.checked)} />
        {say('keysSingle')}
      </label>
      <p className="small dim">{say('keysSingleText', { search: searchKey })}</p>
      <button type="button" className="button" style={{ marginTop: 16 }} onClick={onClose}>
        {say('close')}
      </button>
    </Ask>
  );
}
