/** The texts of the login. */
export const loginEn = {
  loginTitle: 'Log in',
  loginText: 'Enter your username and password for this cluster.',
  loginSsoText: 'Use your organization’s account for this cluster.',
  loginWithPassword: 'or log in with a password',
  loginUnsaved:
    'This tab has unsaved edits. To keep them, log in as the same user, here or in another tab. A login as another user discards them.',
  loginNoUsersTitle: 'No users yet',
  loginNoUsersText:
    'To create the first administrator, open the link in this file of a member’s data directory:',
  loggingOut: 'Logging out…',
  loginName: 'Username',
  loginPassword: 'Password',
  logIn: 'Log in',
  logOut: 'Log out',
  loggedInAs: 'Logged in as {{name}}',
  mayEverything: 'You have full access.',
  mayNothing: 'You have no roles. Contact an administrator to get access.',
  mayOnly: 'Your roles (environment/app/namespace):',
  needsRoot: 'Requires the root role.',
  needsRole: 'Requires the {{role}} role for {{place}}. Ask an administrator.',
};

export const loginZh: Readonly<Record<keyof typeof loginEn, string>> = {
  loginTitle: '登录',
  loginText: '请输入该集群的用户名和密码。',
  loginSsoText: '请使用企业账号登录该集群。',
  loginWithPassword: '或使用密码登录',
  loginUnsaved:
    '此标签页中有未保存的修改。要保留它们，请在此处或其他标签页中以同一用户登录。以其他用户登录会丢弃这些修改。',
  loginNoUsersTitle: '尚无用户',
  loginNoUsersText: '要创建第一个管理员，请打开节点数据目录下此文件中的链接：',
  loggingOut: '正在退出…',
  loginName: '用户名',
  loginPassword: '密码',
  logIn: '登录',
  logOut: '退出登录',
  loggedInAs: '当前用户：{{name}}',
  mayEverything: '你拥有全部权限。',
  mayNothing: '你还没有角色，请联系管理员授权。',
  mayOnly: '你的角色（环境/应用/命名空间）：',
  needsRoot: '需要 root 角色。',
  needsRole: '需要 {{place}} 的 {{role}} 角色，请联系管理员。',
};
