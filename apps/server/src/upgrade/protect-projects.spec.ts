import { jest } from '@jest/globals';
import { silentLog, systemClock } from '@coffer/kernel';
import { MIGRATIONS } from '@coffer/node';
import { checksum, withChecksum } from '@coffer/projects';
import { testNode } from './test-node.fixture.ts';
import type { TestNode } from './test-node.fixture.ts';

const productionRule = (project: string): string => `path "secret/data/${project}/prod" { capabilities = ["read"] }`;
const APPROVES = 'path "sys/control-group/authorize" { capabilities = ["update"] }';

let server: TestNode;
beforeAll(async () => (server = await testNode()));
afterAll(() => server.close());

/** Stores a project's settings and its approvers' policy as the client of 0.7.0 wrote them. */
async function formerProject(name: string, changes: Record<string, string> = {}): Promise<void> {
  const settings = {
    coffer_project: '1',
    mount: 'secret/',
    environments: 'prod',
    protected: 'prod',
    credentials_prod: '',
  };
  const metadata = { ...settings, checksum: checksum(JSON.stringify(settings)), ...changes };
  await server.write(`identity/group/name/project.${name}`, { metadata });
  const policy = withChecksum(`project.${name}.approver`, `${productionRule(name)}\n\n${APPROVES}`);
  await server.write(`sys/policies/acl/project.${name}.approver`, { policy });
}

async function migrate(): Promise<void> {
  const migration = MIGRATIONS.find(({ name }) => name === 'protect-projects');
  const { signal } = new AbortController();
  await server.node.asRoot(async (services) =>
    migration?.run({ services, clock: systemClock, log: silentLog, signal }),
  );
}

const policyOf = (name: string) => server.read(`sys/policies/acl/project.${name}.approver`);
const settingsOf = async (name: string) =>
  (await server.read(`identity/group/name/project.${name}`)).metadata as Record<string, string>;

function hasValidChecksum({ checksum: stored, ...settings }: Record<string, string>): boolean {
  const keys = ['coffer_project', 'mount', 'environments', 'protected', 'credentials_prod'];
  return stored === checksum(JSON.stringify(settings, keys));
}

it("ends the approvers' access to production once, and keeps an older client from giving it back", async () => {
  await formerProject('shop');
  await migrate();
  await migrate();
  expect(await policyOf('shop')).toMatchObject({ policy: withChecksum('project.shop.approver', APPROVES), version: 2 });
  const settings = await settingsOf('shop');
  expect([settings.coffer_project, hasValidChecksum(settings)]).toEqual(['3', true]);
});

it('hides no manual edit of the settings, and ends no deletion', async () => {
  await formerProject('edited', { credentials_prod: 'db/creds/prod' });
  await formerProject('deleted', { coffer_project: 'deleting' });
  await migrate();
  const edited = await settingsOf('edited');
  expect([edited.coffer_project, hasValidChecksum(edited)]).toEqual(['3', false]);
  expect(await settingsOf('deleted')).toMatchObject({ coffer_project: 'deleting' });
});

it("keeps an administrator's concurrent edit, and goes on with the other projects", async () => {
  await formerProject('busy');
  await formerProject('later');
  const policies = await server.node.asRoot(async (services) => services.policies);
  const write = policies.write.bind(policies);
  jest.spyOn(policies, 'write').mockImplementationOnce(async (...migrated) => {
    await server.write(`sys/policies/acl/${migrated[2]}`, { policy: APPROVES });
    return write(...migrated);
  });
  await migrate();
  const texts = [(await policyOf('busy')).policy, (await policyOf('later')).policy];
  expect(texts.filter((text) => text === APPROVES)).toHaveLength(1);
  expect(texts.join()).not.toContain('secret/data');
});
