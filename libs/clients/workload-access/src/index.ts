export { AccessFailure } from './access-failure.ts';
export type { AccessFailureKind } from './access-failure.ts';
export { AccountTokens } from './account-tokens.ts';
export type { Workload, WorkloadLogin } from './workload-login.ts';
export { WorkloadSessions } from './workload-sessions.ts';
export { secretMembers } from './secret-members.ts';
