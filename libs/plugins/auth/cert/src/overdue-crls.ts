import type { MountCondition } from '@coffer/sdk';
import type { CertLogins } from './cert-logins.ts';
import { CRL_OVERDUE } from './cert.conditions.ts';
import { config } from './config.ts';

function messageOf(path: string, deniedMs: number): string {
  const overdue = `The CRL ${path} is overdue`;
  if (deniedMs === Infinity) return `${overdue}.`;
  return `${overdue}, and the logins that it covers fail from ${new Date(deniedMs).toISOString()} on.`;
}

export const overdueCrls: MountCondition<CertLogins> = {
  info: CRL_OVERDUE,
  async detect({ mount, revocations }) {
    const overdue = await revocations.overdue(mount.clock.nowMs());
    if (overdue.length === 0) return [];
    const { denyOverdueCrl } = await config.get(mount.view);
    return overdue.map(({ path, sinceMs, deniedMs }) => ({
      path,
      sinceMs,
      message: messageOf(mount.path() + path, denyOverdueCrl ? deniedMs : Infinity),
    }));
  },
};
