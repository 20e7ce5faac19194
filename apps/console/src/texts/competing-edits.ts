/** Texts for conflicts and overwritten edits. */
export const competingEn = {
  competingConflicts_one: 'Resolve {{count, number}} conflict before you release',
  competingConflicts_other: 'Resolve {{count, number}} conflicts before you release',
  competingDraft: 'Draft',
  competingRelease: 'Release {{number}}',
  competingKeep: 'Keep mine',
  competingTake: 'Take theirs',
  competingOverwritten_one: '{{names}} overwrote your edit',
  competingOverwritten_other: '{{names}} overwrote {{count, number}} of your edits',
  competingYours: 'Your value',
  competingNow: 'New value',
  competingRestore: 'Restore mine',
  competingAccept: 'Keep theirs',
  competingText: 'The draft was changed elsewhere, and some text that you typed is no longer in it.',
  competingRestoreText: 'Restore my text',
} as const;

export const competingZh: Readonly<Record<keyof typeof competingEn, string>> = {
  competingConflicts_one: '发布前需解决 {{count, number}} 处冲突',
  competingConflicts_other: '发布前需解决 {{count, number}} 处冲突',
  competingDraft: '草稿',
  competingRelease: '版本 {{number}}',
  competingKeep: '保留草稿值',
  competingTake: '采用发布值',
  competingOverwritten_one: '{{names}} 覆盖了你的修改',
  competingOverwritten_other: '{{names}} 覆盖了你的 {{count, number}} 处修改',
  competingYours: '你的值',
  competingNow: '现在的值',
  competingRestore: '恢复我的值',
  competingAccept: '保留对方的值',
  competingText: '草稿已在别处被修改，你输入的部分文本已不在其中。',
  competingRestoreText: '恢复我的文本',
};
