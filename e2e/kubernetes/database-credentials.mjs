/** A source of renewable leases. */
import { REDIS_ADMIN, runRedis } from '../../libs/testing/dist/databases/index.js';
import { must } from '../harness/cluster.mjs';

/** Has a development server issue Redis users at `database/creds/readonly`. End Redis with `program.remove()`. */
export async function serveDatabaseCredentials({ url }, ttl = '1h') {
  const write = (path, body) => must({ url, token: 'root' }, 'POST', path, body);
  const redis = await runRedis();
  await write('sys/mounts/database', { type: 'database' });
  await write('database/config/redis', {
    plugin_name: 'redis-database-plugin',
    host: '127.0.0.1',
    port: redis.port,
    ...REDIS_ADMIN,
    allowed_roles: 'readonly',
  });
  await write('database/roles/readonly', {
    db_name: 'redis',
    creation_statements: ['["~*", "+@read"]'],
    default_ttl: ttl,
  });
  return redis;
}
