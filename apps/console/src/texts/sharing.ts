/** Texts for public namespaces and links to private ones. */
export const sharingEn = {
  publicReadOnly: 'This public namespace belongs to {{app}}. You can view its released values and extend it.',
  hiddenBases: 'Values from {{names}} are inherited but not shown, because you cannot view that namespace.',
  privateLinks: 'Links to private namespaces',
  linkPending: '{{name}} extends the private namespace {{base}}. Its owner has not decided yet.',
  linkApproved: '{{name}} is approved to extend the private namespace {{base}}.',
  linkRejected:
    '{{name}} still extends {{base}}, whose owner rejected the link. The next release must remove it.',
  approveLink: 'Approve',
  rejectLink: 'Reject',
  makePublic: 'Make public',
  makePublicTitle: 'Make {{name}} public in all environments?',
  sharedHistory:
    'The tokens of apps that use it can also read its retained releases and their comments, including those from before it was shared. First rotate any secret that it ever contained.',
  makePublicHint: 'Every team can then view and extend it, in all environments.',
  'action_link-approved': 'Approved the link from {{subject}} to {{name}}',
  'action_link-rejected': 'Rejected the link from {{subject}} to {{name}}',
  'action_grant-added': 'Granted the token {{subject}} read access to {{detail}}',
  'action_grant-revoked': 'Revoked the read access of the token {{subject}} to {{detail}}',
} as const;

export const sharingZh: Readonly<Record<keyof typeof sharingEn, string>> = {
  publicReadOnly: '此公共命名空间属于 {{app}}。你可以查看其已发布的值并继承它。',
  hiddenBases: '已继承 {{names}} 的值，但你无权查看该命名空间，因此不予显示。',
  privateLinks: '对私有命名空间的继承',
  linkPending: '{{name}} 继承了私有命名空间 {{base}}，其所有者尚未处理。',
  linkApproved: '{{name}} 已获准继承私有命名空间 {{base}}。',
  linkRejected: '{{name}} 仍在继承 {{base}}，但其所有者已拒绝。下次发布必须移除该继承。',
  approveLink: '批准',
  rejectLink: '拒绝',
  makePublic: '设为公共',
  makePublicTitle: '在所有环境中将 {{name}} 设为公共？',
  sharedHistory:
    '使用它的应用的令牌还能读取其保留的发布及发布说明，包括共享之前的发布。请先轮换其中曾包含的所有密钥。',
  makePublicHint: '此后所有团队都可以在所有环境中查看并继承它。',
  'action_link-approved': '批准了 {{subject}} 对 {{name}} 的继承',
  'action_link-rejected': '拒绝了 {{subject}} 对 {{name}} 的继承',
  'action_grant-added': '授予令牌 {{subject}} 对 {{detail}} 的读取权限',
  'action_grant-revoked': '撤销了令牌 {{subject}} 对 {{detail}} 的读取权限',
};
