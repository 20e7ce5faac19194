/** Texts for the keys that config classes declare. */
export const declaredEn = {
  declaredUnknown: 'No config class reads this key.',
  declaredSuggestion: 'No config class reads this key. Did you mean {{suggestion}}?',
  declaredNotPermitted:
    'No instance permits this variable, so it has no effect. Correct the name, or add it to .env.example and deploy.',
  declaredType: 'The declared type is {{expected}}.',
  declaredDefault: 'default {{value}}',
  declaredSecret: 'secret',
  declaredCleartext:
    'These secrets are stored in cleartext: {{paths}}. Encrypt them in the table and change the credentials, because earlier releases, backups and caches keep the old values.',
  declaredMasked: 'Secrets in this text are hidden.',
  declaredShow: 'Show secrets and edit',
  timing_live: 'applies at once',
  timing_restart: 'applies at a restart',
  timing_unused: 'no instance reads it',
  timing_unknown: 'unknown when it applies',
  timingColumn: 'Applies',
  timingCell_live: 'at once',
  timingCell_restart: 'at a restart',
  timingCell_unused: 'nowhere',
  timingCell_unknown: 'unknown',
} as const;

export const declaredZh: Readonly<Record<keyof typeof declaredEn, string>> = {
  declaredUnknown: '没有配置类读取此键。',
  declaredSuggestion: '没有配置类读取此键。是否想输入 {{suggestion}}？',
  declaredNotPermitted:
    '没有实例允许此变量，因此它不会生效。请更正名称，或将其加入 .env.example 后重新部署。',
  declaredType: '声明的类型是 {{expected}}。',
  declaredDefault: '默认值 {{value}}',
  declaredSecret: '机密',
  declaredCleartext:
    '以下机密以明文存储：{{paths}}。请在表格中加密并更换凭据，因为历史版本、备份和缓存仍保留旧值。',
  declaredMasked: '此文本中的机密已隐藏。',
  declaredShow: '显示机密并编辑',
  timing_live: '立即生效',
  timing_restart: '重启后生效',
  timing_unused: '没有实例读取',
  timing_unknown: '生效时机未知',
  timingColumn: '生效时机',
  timingCell_live: '立即',
  timingCell_restart: '重启后',
  timingCell_unused: '无实例读取',
  timingCell_unknown: '未知',
};
