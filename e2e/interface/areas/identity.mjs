const TOTP = 'identity/mfa/method/totp';

/** Loads the page of an entity or a group anew, so that the test waits for all its requests. */
const follow = (name, button) => async (page) => {
  await page.goto(await page.getByRole('link', { name, exact: true }).evaluate(({ href }) => href));
  await page.getByRole('region', { name: 'Effective policies' }).getByRole('link', { name: 'staff' }).waitFor();
  await page.getByRole('button', { name: button }).waitFor();
};

/** IDs of what `prepare` created. */
const ids = {};

export default {
  screens: {
    identity: { at: 'identity', there: /ann \(auth\/userpass\/\)/ },
    entity: { at: 'identity', there: /Ann Lee/, open: follow('Ann Lee', 'Reset authenticator') },
    group: { at: 'identity?list=groups', there: /engineers/, open: follow('engineers', 'Remove Ann Lee') },
    mfa: { at: 'mfa', there: /Groups: engineers/ },
  },
  fill: async (ask) => {
    const create = async (path, body) => (await ask('POST', `identity/${path}`, body)).id;
    const { accessor } = (await ask('GET', 'sys/auth'))['userpass/'];
    const ann = await create('entity', { name: 'Ann Lee', policies: ['shop'], metadata: { team: 'payments' } });
    const bob = await create('entity', { name: 'Bob Ray', disabled: true });
    await create('entity-alias', { name: 'ann', canonical_id: ann, mount_accessor: accessor });
    const engineers = await create('group', { name: 'engineers', policies: ['shop'], member_entity_ids: [ann, bob] });
    await create('group', { name: 'staff', policies: ['wiki'], member_group_ids: [engineers] });
    const method = await ask('POST', TOTP, { method_name: 'authenticator', issuer: 'Example' });
    await ask('POST', `${TOTP}/admin-generate`, { ...method, entity_id: ann });
    await ask('POST', 'identity/mfa/login-enforcement/production', {
      mfa_method_ids: [method.method_id],
      identity_group_ids: [engineers],
    });
  },
  prepare: async (write) => {
    ids.entity = (await write('identity/entity', { name: 'member', policies: ['shop'] })).data.id;
    ids.duplicate = (await write('identity/entity', { name: 'duplicate' })).data.id;
    ids.subgroup = (await write('identity/group', { name: 'subgroup', member_entity_ids: [ids.entity] })).data.id;
    ids.method = (await write(TOTP, { issuer: 'Example' })).data.method_id;
  },
  requests: (responses) => {
    const created = (path) => ({ id: responses[`POST identity/${path}`].data.id });
    const alias = (name) => ({ name, mount_accessor: responses['GET sys/auth'].data['userpass/'].accessor });
    const enrollment = () => ({ method_id: ids.method, entity_id: ids.entity });
    const search = { sort: 'name', detailed: true };
    return {
      'GET sys/auth': () => ({}),
      'POST identity/entity': () => ({ name: 'new', create_only: true }),
      'POST identity/entity/id/{id}': () => ({ ...created('entity'), disabled: true }),
      'POST identity/entity-alias': () => ({ ...alias('new'), canonical_id: created('entity').id }),
      'POST identity/entity-alias/id/{id}': () => ({ ...created('entity-alias'), name: 'renamed' }),
      'POST identity/alias/id/{id}': () => ({ ...created('entity-alias'), name: 'alias' }),
      'POST identity/persona/id/{id}': () => ({
        ...created('entity'),
        name: 'persona',
      }),
      'POST identity/group': () => ({ name: 'new', member_entity_ids: [created('entity').id] }),
      'POST identity/group/id/{id}': () => ({ ...created('group'), member_group_ids: [ids.subgroup] }),
      'POST identity/group-alias': () => alias('new'),
      'POST identity/group-alias/id/{id}': () => ({ ...created('group-alias'), ...alias('renamed') }),
      [`POST ${TOTP}/admin-generate`]: enrollment,
      'POST identity/mfa/login-enforcement/{name}': () => ({
        name: 'new',
        mfa_method_ids: [ids.method],
        identity_entity_ids: [ids.entity],
      }),
      'LIST identity/alias/id': () => ({}),
      'LIST identity/persona/id': () => ({}),
      'LIST identity/entity-alias/id': () => ({}),
      'LIST identity/group-alias/id': () => ({}),
      'LIST identity/entity/id': () => search,
      'LIST identity/group/id': () => search,
      'LIST identity/group/id/{id}/members': () => ({ ...created('group'), ...search }),
      'LIST identity/group/id/{id}/subgroups': () => ({ ...created('group'), ...search }),
      'GET identity/entity/id/{id}/access': () => ({ id: ids.entity }),
      'GET identity/group/id/{id}/access': () => ({ id: ids.subgroup }),
      'LIST identity/mfa/method': () => ({}),
      'LIST identity/mfa/login-enforcement': () => ({}),
      'POST identity/entity/merge': () => ({ to_entity_id: ids.entity, from_entity_ids: [ids.duplicate] }),
      'DELETE identity/mfa/login-enforcement/{name}': () => ({ name: 'new' }),
      [`POST ${TOTP}/admin-destroy`]: enrollment,
      'DELETE identity/entity-alias/id/{id}': () => created('entity-alias'),
      'DELETE identity/alias/id/{id}': () => created('entity-alias'),
      'DELETE identity/persona/id/{id}': () => created('entity-alias'),
      'DELETE identity/group-alias/id/{id}': () => created('group-alias'),
      'DELETE identity/group/id/{id}': () => created('group'),
      'DELETE identity/entity/id/{id}': () => created('entity'),
    };
  },
  testedElsewhere: [],
};
