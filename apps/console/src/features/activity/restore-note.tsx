import { type StoreRestore } from '@conclave/center-api';
import { useTexts } from '../../texts/texts.js';
import { exact } from '../../texts/time.js';

/** Names the backup that the store was restored from. */
export function RestoreTitle({ backupAt }: Pick<StoreRestore, 'backupAt'>) {
  const { say, language } = useTexts();
  return (
    <strong>
      {backupAt === undefined
        ? say('restoredFromMember')
        : say('restoredFromBackup', { time: exact(backupAt, language) })}
    </strong>
  );
}

/** An audit entry for a restore, with what it undid. */
export function RestoreNote({ backupAt }: Pick<StoreRestore, 'backupAt'>) {
  const { say } = useTexts();
  return (
    <div>
      <RestoreTitle backupAt={backupAt} />
      <div>{say(backupAt === undefined ? 'recoveryLost' : 'restoreUndid')}</div>
    </div>
  );
}
