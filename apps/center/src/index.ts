// What the process of a member's config center needs. It loads Nest.
export { serveCenter } from './application/serve-center.js';
export { MemberCalls } from './platform/member/member-calls.js';
