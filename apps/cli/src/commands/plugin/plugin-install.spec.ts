import { DENIED, HELD, coffer, fileWith, scriptedServer } from '../../cli.fixture.ts';

const server = await scriptedServer();
const FILE = fileWith('plugin', 'abc');
const SHA256 = 'ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad';
const [CHECK, REGISTER] = ['POST sys/plugins/check/unknown/demo', 'PUT sys/plugins/catalog/secret/demo'];
const NODE = { node_id: 'n1', status: 'ok', error: '', missing_env: [] };
const checked = (more = {}) => ({
  data: {
    status: 'ok',
    type: 'secret',
    version: 'v1.0.0',
    registered: false,
    changed_fields: [],
    nodes: [NODE],
    ...more,
  },
});
const failing = (status: string, problem?: string) =>
  checked({ status, nodes: [NODE, { ...NODE, node_id: 'n2', status, problem, error: 'checksums did not match' }] });
const install = (flags = '') => coffer(['plugin', 'install', '-name=demo', ...flags.split(' ').filter(Boolean), FILE]);
const DIFFERENT = checked({ registered: true, changed_fields: ['sha256'] });

beforeEach(() => void (server.routes = { [CHECK]: checked(), [REGISTER]: [204] }));

it('registers what it has checked, with the type and version that the plugin reports', async () => {
  const { code } = await install(`-sha256=${SHA256.toUpperCase()} -allowed-namespaces=a/ -env=K=v -args=x,y`);
  const body = { command: 'plugin', sha256: SHA256, allowed_namespaces: ['a/'], env: ['K=v'], args: ['x', 'y'] };
  expect([code, server.bodies(CHECK), server.bodies(REGISTER)]).toEqual([
    0,
    [expect.objectContaining(body)],
    [{ ...body, version: 'v1.0.0' }],
  ]);
});

it.each([
  ['another checksum', `-sha256=${'0'.repeat(64)}`, checked(), 2, 'does not match -sha256'],
  ['a node that fails', '-force', failing('failed', 'file'), 2, 'n2: checksums did not match. Copy the file'],
  ['a node that names no problem', '-force', failing('failed'), 2, "Check that this node's plugin_directory"],
  ['a node that is unknown', '-force', failing('unknown'), 2, 'Start or unseal'],
  ['a held check', '', HELD, 2, ''],
  ['another registration', '', DIFFERENT, 2, 'differs in: sha256'],
  ['the same registration', '', checked({ registered: true }), 0, 'already installed'],
])('registers nothing with %s', async (_, flags, response, expected, message) => {
  server.routes[CHECK] = response;
  const { code, out, err } = await install(flags);
  expect([code, out + err, server.bodies(REGISTER)]).toEqual([expected, expect.stringContaining(message), []]);
});

it('replaces another registration with -force', async () => {
  server.routes[CHECK] = DIFFERENT;
  expect(await install('-force')).toMatchObject({ code: 0, err: expect.stringContaining('plugin reload') });
  expect(server.bodies(REGISTER)).toHaveLength(1);
});

it('reports no success if the registration is denied', async () => {
  server.routes[REGISTER] = DENIED;
  expect(await install()).toMatchObject({ code: 2, out: '' });
});
