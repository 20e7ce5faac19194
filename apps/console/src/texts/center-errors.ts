import { CenterError, type FailureCode, type FailureReason } from '@conclave/center-api';

/**
 * The center's common messages, in its own words, with their Chinese text. `{name}` carries a part of the message
 * over, and `…` skips one. `test/architecture/center-errors.spec.ts` fails when the center rewords a message.
 */
const messages: Readonly<Record<string, string>> = {
  'the start is late: the application has not finished its NestJS bootstrap or called markUp(); …':
    '启动比平时慢：应用尚未完成 NestJS 启动，或尚未调用 markUp()。请查看其日志；如果已卡住，请回滚或发布修正后的值。',
  'the start is late: the command has neither listened nor reported its start, as it did before; …':
    '启动比平时慢：命令尚未像之前那样监听端口或报告启动完成。请查看其日志；如果已卡住，请回滚或发布修正后的值。',
  'invalid username or password': '用户名或密码错误。',
  'too many failed logins; retry in a minute': '登录失败次数过多，请一分钟后重试。',
  'too many concurrent logins; retry in a few seconds': '同时登录的用户过多，请几秒后重试。',
  'authentication required: credentials are missing or invalid': '尚未登录或登录已失效，请重新登录。',
  '{user} needs the role root for this; …': '{user} 需要 root 角色，未做任何更改。请联系管理员授权。',
  '{user} needs the role {role} for {place}; …':
    '{user} 需要 {place} 的 {role} 角色，未做任何更改。请联系管理员授权。',
  '… cannot be reached; check the URL, and that the server is running':
    '无法连接配置中心。请检查网络，并确认服务正在运行。',
  'the store is unavailable; …; try again when a majority of its members is running':
    '存储不可用，未做任何更改。请在多数成员恢复运行后重试。',
  'the config center timed out waiting for the store; …':
    '配置中心等待存储响应超时，未做任何更改。请重试；如果持续失败，请查看集群页面。',
  'the draft of {name} changed after you loaded it; nothing was saved; reload it':
    '{name} 的草稿在你加载之后已被修改，本次未保存。请重新加载。',
  '… changed after you loaded the draft; nothing was saved; reload it, and choose the value to keep':
    '部分配置项在你加载草稿之后已被修改，本次未保存。请查看最新的值，再决定保留哪一个。',
  'release {number} was published after you loaded the draft; nothing was changed; review the draft again':
    '你加载草稿之后，版本 {number} 已发布，本次未做任何更改。请重新检查草稿。',
  '{name} was edited … you reviewed it; nothing was released; review it again':
    '{name} 在你检查之后又被修改，本次未发布。请重新检查。',
  '{name} was released … you reviewed it; nothing was released; review it again':
    '{name} 在你检查之后有了新的发布，本次未发布。请重新检查。',
  'the current release of {name} is {current}, not {seen}; nothing was changed; review it again':
    '{name} 的当前版本是 {current}，而不是 {seen}，未做任何更改。请重新检查。',
  'release {number} of {name} has already been rolled back by release {by}, and this rollback would bring it back; …':
    '{name} 的版本 {number} 已被版本 {by} 回滚，再次回滚会使它重新生效，未做任何更改。如确有需要，请在历史中选择该版本。',
  '{name} has only one release, so there is nothing to roll back to; release corrected values instead':
    '{name} 只有一个版本，无法回滚。请发布修正后的值。',
  'no changes in {name}: there is nothing to release': '{name} 没有可发布的修改。',
  '{name} is already in rollout {id}; nothing was changed; promote or abort that rollout first':
    '{name} 正在进行灰度发布 {id}，未做任何更改。请先全量发布或中止该灰度。',
  "request '{id}' does not exist in '{env}', or has expired; …":
    '{env} 环境中没有请求 {id}，或该请求已过期。',
  "there is no rollout '{id}' in '{env}'; …": '{env} 环境中没有灰度发布 {id}。',
  'request … is outdated, because a draft or release has changed…':
    '草稿或版本已变化，此请求已过时，未做任何更改。请重新申请审批。',
  'request … was already {state}, so it cannot be …': '此请求已被处理，未做任何更改。请刷新后查看。',
  'another user changed request … at the same time; …':
    '其他用户同时处理了此请求，未做任何更改。请重新检查。',
  'you … this change…, so you cannot approve it; …': '你编辑或申请了此变更，不能批准。请由其他发布者审批。',
  '{user} rejected this … in request {id}; …':
    '{user} 已驳回相同的变更，未做任何更改。请修改内容，或撤回请求后重试。',
  "'{env}' is protected, so only the user who approved this rollout can skip …":
    '{env} 是受保护的环境，只有批准此灰度的用户才能跳过剩余步骤或检查，未做任何更改。',
  'rollout {id} was already … to undo it, roll back the release':
    '此灰度已全量发布，未做任何更改。如需撤销，请回滚该版本。',
  'rollout {id} was already … its changes return to the draft': '此灰度已中止，未做任何更改。',
  'the newer draft has a syntax error; correct or discard that draft…':
    '较新的草稿有语法错误。请修正或丢弃该草稿。',
  'the newer draft has an incompatible format or order of bases; …':
    '较新的草稿使用了不兼容的格式或继承顺序。请发布或丢弃该草稿。',
  'together with the newer draft it is too large; …': '与较新的草稿合并后过大。请精简或丢弃该草稿。',
  'together with the current release it is too large; …':
    '与当前版本合并后过大。请发布更短的文档，或回滚到更小的版本。',
  'rollout {id} holds newer changes; let it end first…': '灰度发布 {id} 包含更新的变更，请等待其结束。',
  'its namespace is deleted; restore it…': '命名空间已被删除，请先恢复。',
  'the instance {name} went missing after it began to check these values':
    '实例 {name} 在开始检查这些值之后失联',
  '{path}: the newest build declares the type {type}': '{path}：最新构建声明的类型是 {type}',
  '{path}: nothing reads this new key; did you mean {intended}?':
    '{path}：没有应用读取这个新配置项，是否应为 {intended}？',
  "root has not allowed emergency restores in '{env}'": 'root 未允许在 {env} 中紧急恢复',
  'an emergency restore needs the role releaser for all of {place}': '需要整个 {place} 的 releaser 角色',
  'an emergency restore cannot bring back an older secret': '紧急恢复不能恢复旧的密文',
  'an emergency restore cannot override preflight': '紧急恢复不能跳过预检',
  'the release that {name} had at that time…has been undone; …':
    '{name} 当时的版本已被撤销。请选择该版本之前或撤销之后的时间',
  'the release that {name} had at that time…was not approved': '{name} 当时的版本未经审批',
  'it has no values, and would remove the released values of {name}; …':
    '文件中没有任何配置，导入将删除 {name} 已发布的配置。请检查生成该文件的步骤；如需清空，请直接编辑该命名空间。',
  'the draft of {name} has unreleased changes by {authors}; release or discard that draft…':
    '{name} 的草稿中有 {authors} 未发布的变更。请先发布或丢弃该草稿，或选择覆盖。',
  'its name suggests the environment {named}, but the default is {env}; …':
    '文件名表明它属于 {named} 环境，而当前环境是 {env}。请切换环境，或确认导入到 {env}。',
  'it has references to its own variables in {names}; …':
    '{names} 引用了文件中的其他变量。请选择展开引用，或将其保留为文本。',
  'it has new values that look like secrets: {paths}; encrypt them…':
    '以下新值疑似敏感信息：{paths}。请选择加密，或以明文存储。',
  'it has new values that look like secrets: {paths}; the config center has no usable keyring; …':
    '以下新值疑似敏感信息：{paths}。配置中心需要主密钥文件（--center-keyring）才能加密，你也可以选择以明文存储。',
  'replaces an unreleased draft by {name}': '将覆盖 {name} 未发布的草稿',
  "there is no namespace '{name}' in '{env}'; …": '{env} 环境中没有命名空间 {name}，请检查名称。',
  "there is no … '{name}' ({known}); nothing was changed; check the name, or …":
    '没有名为“{name}”的环境或应用，未做任何更改。请检查名称。',
  "…: '{name}' is not a name; it has 1 to 63 of a-z, 0-9, …":
    '“{name}”不是有效的名称。名称由 1 到 63 个小写字母、数字、“.”、“_”或“-”组成，并以字母或数字开头。',
  "… '{name}'… was deleted, and its name is reserved until it is purged; …":
    '{name} 已被删除，其名称在彻底清除前仍被占用，未做任何更改。',
  "… '{name}'… was deleted and is being purged; …":
    '{name} 已被删除，正在彻底清除。几分钟后即可重新使用该名称。',
  'url must be an http or https URL, such as {example}; …': 'URL 必须以 http 或 https 开头，例如 {example}。',
  'url must not contain a username or password; …':
    'URL 不能包含用户名或密码。请通过签名或 Authorization 请求头验证请求。',
  'url must not be an unspecified, link-local or cloud metadata address; …':
    'URL 不能是未指定地址、链路本地地址或云元数据地址。请使用接收方自己的地址。',
  'this URL belongs to {service}, which rejects {kind} messages; …':
    '此 URL 属于 {service}，它不接受 {kind} 消息。请修改类型。',
  '{field} must be one non-empty line of ASCII characters; …':
    '{field} 必须是一行非空的 ASCII 字符。请修正或留空。',
  'environment {name} does not exist; check its name; …': '环境 {name} 不存在，请检查名称。',
  'app {name} does not exist; check its name; …': '应用 {name} 不存在，请检查名称。',
  'the limit of {limit} webhooks is reached; …': 'Webhook 数量已达上限 {limit}，请先删除一个。',
  'webhook {name} already exists; …': 'Webhook {name} 已存在，请换一个名称。',
  "the user '{name}' already exists; nothing was changed": '用户 {name} 已存在，未做任何更改。',
  "the … '{name}' already exists": '{name} 已存在，请换一个名称。',
};

/** For other messages, which follow in English because they have the details. */
const summaries: Readonly<Record<FailureCode, string> & Partial<Record<FailureReason, string>>> = {
  invalid: '请求无效',
  'not-found': '对象不存在',
  'already-exists': '对象已存在',
  conflict: '与当前状态冲突，请刷新后检查',
  'login-needed': '登录未通过验证',
  forbidden: '不允许此操作',
  unavailable: '服务暂时不可用，请稍后重试',
  'unknown-outcome': '结果未知，请先确认更改是否已生效，再决定是否重试',
  defect: '配置中心内部错误',
  deleted: '对象已被删除',
  'in-use': '对象仍在使用中，未删除',
  'aborted-changes': '草稿中只有已中止灰度的变更，未发布',
  'other-authors': '草稿中还有其他作者的变更，未发布。请先检查这些变更',
  redo: '此操作会恢复已被撤销的版本，未做任何更改。如确有需要，请在历史中选择该版本',
  'secrets-differ': '目标版本的密文与当前不同，未做任何更改。请选择保留还是恢复密文',
  'preflight-rejected': '预检未通过，未发布。请修正配置，或填写原因后忽略预检',
  'preflight-unacknowledged': '其他应用未通过预检，未发布。请修正配置，或确认接受该结果',
  'likely-secrets': '有些值疑似敏感信息，未保存。请选择加密或以明文保存',
  'no-master-key': '配置中心缺少主密钥，无法处理密文',
  'missing-keys': '有实例缺少解密所需的密钥',
  'approval-required': '此环境受保护，变更须经审批并由发布者执行',
  'history-too-short': '保留的发布历史不足以恢复到该时间',
  'emergency-denied': '不符合紧急恢复的条件，请申请审批',
  'store-full': '存储空间已达配额',
  unsupported: '配置中心不支持此请求，未做任何更改。请刷新页面，或升级配置中心',
  'not-a-center': '响应并非来自配置中心，请检查代理设置',
};

const patterns = Object.entries(messages).map(([english, chinese]) => {
  const source = english
    .replace(/[.*+?^$()|[\]\\]/g, '\\$&')
    .replace(/\{(\w+)\}/g, '(?<$1>[^;]+?)')
    .replaceAll('…', '.*');
  return { pattern: new RegExp(`^${source}$`), chinese };
});

/** The Chinese text of a common message; any other stays as it is. */
export function chineseReason(message: string): string {
  const known = patterns.find(({ pattern }) => pattern.test(message));
  return known === undefined
    ? message
    : message.replace(known.pattern, known.chinese.replace(/\{(\w+)\}/g, '$$<$1>'));
}

export function chineseError(error: Error): string {
  const message = chineseReason(error.message);
  if (message !== error.message || !(error instanceof CenterError)) return message;
  // A later center may have codes and reasons that this page does not know.
  const summary: string | undefined = (error.reason && summaries[error.reason]) ?? summaries[error.code];
  return summary === undefined ? message : `${summary}。详情：${message}`;
}
