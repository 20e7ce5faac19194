/** Texts for a store that was restored. */
export const restoreEn = {
  restoredFromBackup: 'Restored from the backup of {{time}}',
  restoredFromMember: 'Recovered from a single member',
  restoreUndid: 'Later releases, password changes and token revocations were undone.',
  recoveryLost: 'The most recent releases, password changes and token revocations may be lost.',
  restoreReusesNumbers: 'Later releases were undone, and their numbers are reused.',
  recoveryReusesNumbers: 'The most recent releases may be lost, and their numbers reused.',
} as const;

export const restoreZh: Readonly<Record<keyof typeof restoreEn, string>> = {
  restoredFromBackup: '已从 {{time}} 的备份恢复',
  restoredFromMember: '已从单个成员恢复',
  restoreUndid: '此后的发布、密码修改和令牌吊销均已撤销。',
  recoveryLost: '最近的发布、密码修改和令牌吊销可能已丢失。',
  restoreReusesNumbers: '此后的发布已撤销，其版本号会被重新使用。',
  recoveryReusesNumbers: '最近的发布可能已丢失，其版本号会被重新使用。',
};
