import { ROOT_NAMESPACE } from '@coffer/sdk';
import { mountAllTypes } from '../access/routes.fixture.ts';
import { TestServer } from '../access/test-server.fixture.ts';

/** Routes that return a credential of a role, by their names or their declarations. */
const ISSUING =
  /^(static-creds?|creds|sts)\/|(issue|sign|sign-verbatim)\/:role$|:name\/(key|token|mintjwt)$|check-out$/;
let server: TestServer;

beforeAll(async () => {
  server = await TestServer.start();
  await mountAllTypes(server, '');
});
afterAll(() => server.stop());

it('declares each kind of role, and every route that issues its credentials', () => {
  const faults: string[] = [];
  const mounts = server.node.services()?.router.all(ROOT_NAMESPACE) ?? [];
  // An ACME account is no role: it issues certificates for any name.
  for (const { prefix, type, entry, builtIn } of mounts.filter((mount) => mount.prefix !== 'acme/')) {
    if (entry.table === 'auth' || builtIn) continue;
    const { paths, roles = [] } = type;
    const patterns = paths.map(({ pattern }) => pattern);
    if (roles.filter(({ credentials }) => credentials).length > 1)
      faults.push(`${prefix} has two kinds of static role`);
    for (const { folder, usedBy, credentials } of roles) {
      if (credentials && !usedBy.test(`${credentials.folder}:name`)) faults.push(`${prefix}${folder} is not served`);
      if (!patterns.some((pattern) => pattern.startsWith(`${folder}:`))) faults.push(`${prefix}${folder} is no route`);
      if (!patterns.some((pattern) => usedBy.test(pattern))) faults.push(`nothing uses ${prefix}${folder}`);
    }
    for (const { pattern } of paths.filter((path) => path.issues === 'lease' || ISSUING.test(path.pattern)))
      if (roles.filter(({ usedBy }) => usedBy.test(pattern)).length !== 1) faults.push(prefix + pattern);
  }
  expect(mounts.length).toBeGreaterThan(20);
  expect(faults).toEqual([]);
});
