import type { CoreTranslator } from './core.ts';
import { numberOf, secondsOf } from '../go-values.ts';
import { mountIdOf } from './make-mount.ts';
import { readMounts } from './mount-tables.ts';
import { apiPath } from './mount.ts';

interface OldRateLimit {
  readonly name: string;
  readonly namespace_path: string;
  readonly mount_path: string;
  readonly role: string;
  readonly path_suffix: string;
  readonly rate: unknown;
  readonly interval: unknown;
  readonly block_interval: unknown;
  readonly inheritable: boolean;
}

export const rateLimits: CoreTranslator = {
  name: 'rate limits',
  prefix: 'sys/quotas/rate-limit/',
  rootOnly: true,
  async *translate(entries, _, all) {
    const mounts = await readMounts(all);
    for await (const [name, limit] of entries.each<OldRateLimit>()) {
      yield {
        what: 'rate limits',
        path: `sys/quotas/rate-limit/${name}`,
        replace: 'overwrite',
        dependsOn: mounts.filter((mount) => apiPath(mount) === limit.mount_path).map(mountIdOf),
        body: {
          path: limit.namespace_path + limit.mount_path + limit.path_suffix,
          role: limit.role,
          rate: numberOf(limit.rate),
          interval: secondsOf(limit.interval),
          block_interval: secondsOf(limit.block_interval),
          inheritable: limit.inheritable,
        },
      };
    }
  },
};
