// What a member and its config center agree on. The member loads this at startup, so it imports no package.
export { centerMetrics, type CenterSample } from './application/metrics/metric-catalogue.js';
export {
  type ClusterSource,
  clockSkewMaxMs,
  clusterSourcePaths,
  memberTimeoutMs,
  type ObservedCluster,
  type ObservedMember,
} from './fleet/cluster/cluster-source.js';
export { type LoginRejections, loginRejectionsPath } from './identity/token/login-rejections.js';
export { readLink, writeLink } from './identity/users/link-file.js';
export { type MemberKeyring, memberKeyringsPath, readFingerprints } from './pipeline/keys/member-keyring.js';
export { type KeptHistory } from './pipeline/publishing/kept-history.js';
export { type CenterHostRules, isCenterHost, unknownHostFailure } from './platform/access/host-names.js';
export { clientAddressHeader, clientEncryptedHeader } from './platform/member/client-address.js';
export {
  proxyBypassProblem,
  type ProxySettings,
  proxyUrlProblem,
} from './platform/outgoing/proxy-settings.js';
