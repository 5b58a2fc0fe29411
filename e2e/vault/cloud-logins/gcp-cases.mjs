/** Google Cloud logins: resources for the mock, and cases as [name, role, login, outcome]; see the test for outcomes. */
const ZONE = 'projects/shop/zones/europe-west1-b';

/** Each case is written to the role `r`. */
export async function gcpCases(google) {
  const [app, other] = [await google.addAccount('app'), await google.addAccount('other', 'bank')];
  const disabled = Object.assign(await google.addAccount('disabled'), { disabled: true });
  const running = {
    id: '4711',
    status: 'RUNNING',
    creationTimestamp: '2023-11-14T14:13:20.000-08:00',
    labels: { env: 'prod' },
    serviceAccounts: [{ email: app.email }],
  };
  google.compute.set(`${ZONE}/instances/web`, running);
  google.compute.set(`${ZONE}/instances/off`, { ...running, status: 'TERMINATED' });
  google.compute.set(`${ZONE}/instanceGroups/front`, { members: [`${ZONE}/instances/off`, `${ZONE}/instances/web`] });
  google.compute.set(`${ZONE}/instanceGroups/back`, { members: [`${ZONE}/instances/off`] });
  google.compute.set('projects/shop/regions/europe-west1/instanceGroups/wide', { members: [`${ZONE}/instances/web`] });
  const instance = {
    ...{ project_id: 'shop', project_number: 739_419_398_126, zone: 'europe-west1-b' },
    ...{ instance_id: '4711', instance_name: 'web', instance_creation_timestamp: 1_700_000_000 },
  };
  google.machine = { account: app, instance };

  const now = Math.floor(Date.now() / 1000);
  const signed = (claims, account = app) => ({ jwt: google.accountToken(account, { aud: 'vault/r', ...claims }) });
  const claimsOf = (more) => ({ aud: 'http://vault/r', google: { compute_engine: { ...instance, ...more } } });
  const machine = (more, claims) => ({ jwt: google.idToken(app, { ...claimsOf(more), ...claims }) });
  const iam = (more) => ({ type: 'iam', bound_service_accounts: app.email, ...more });
  const gce = (more) => ({ type: 'gce', ...more });
  const [inZone, inRegion] = [{ bound_zones: 'europe-west1-b' }, { bound_regions: 'europe-west1' }];
  return [
    ['a bound account', iam(), signed(), true],
    ['an account bound by its ID', iam({ bound_service_accounts: app.uniqueId }), signed(), true],
    ['a subject that is an ID', iam(), signed({ sub: app.uniqueId }), true],
    ['any account of a project', iam({ bound_service_accounts: '*', bound_projects: 'shop' }), signed(), true],
    [
      'an account of another project',
      iam({ bound_service_accounts: '*', bound_projects: 'shop' }),
      signed({}, other),
      false,
    ],
    ['another account', iam(), signed({}, other), false],
    ['the key of another account', iam(), signed({ sub: app.email }, other), false],
    ['an account that does not exist', iam(), signed({ sub: 'gone@shop.iam.gserviceaccount.com' }), false],
    ['a disabled account', iam({ bound_service_accounts: '*' }), signed({}, disabled), 'vault only'],
    ['no subject', iam(), signed({ sub: undefined }), false],
    ['the audience of another role', iam(), signed({ aud: 'vault/other' }), false],
    ['an audience with a prefix', iam(), signed({ aud: 'https://example.com/myvault/r' }), true],
    ['a second audience', iam(), signed({ aud: ['vault/r', 'other'] }), false],
    ['no audience', iam(), signed({ aud: undefined }), 'vault only'],
    ['an expired token', iam(), signed({ exp: now - 600 }), false],
    ['a token without expiry', iam(), signed({ exp: undefined }), false],
    ['a token that lasts too long', iam(), signed({ exp: now + 1800 }), false],
    ['a longer max_jwt_exp', iam({ max_jwt_exp: '1h' }), signed({ exp: now + 1800 }), true],
    ['a max_jwt_exp of 0', iam({ max_jwt_exp: 0 }), signed(), false],
    ['group aliases of an account', iam({ add_group_aliases: true }), signed(), true],
    [
      'an ID token without an instance',
      iam({ max_jwt_exp: '1h' }),
      machine({}, { google: undefined, exp: now + 600 }),
      true,
    ],
    ['an ID token of an hour', iam(), machine({}, { google: undefined }), false],
    ['an instance in an iam role', iam({ max_jwt_exp: '1h' }), machine(), true],
    ['an instance without inference', iam({ allow_gce_inference: false, max_jwt_exp: '1h' }), machine(), 'vault only'],
    ['an instance', gce(), machine(), true],
    ['group aliases of an instance', gce({ add_group_aliases: true }), machine(), true],
    ['an account in a gce role', gce(), signed(), false],
    ['instance claims that an account signed', gce(), signed(claimsOf()), false],
    ['an ID token in a gce role', gce(), machine({}, { google: undefined }), false],
    ['an instance with the audience of another role', gce(), machine({}, { aud: 'vault/other' }), false],
    ['an instance of a bound project', gce({ bound_projects: 'shop' }), machine(), true],
    ['an instance of another project', gce({ bound_projects: 'bank' }), machine(), false],
    ['an instance with a bound account', gce({ bound_service_accounts: app.email }), machine(), true],
    ['an instance with any account', gce({ bound_service_accounts: '*' }), machine(), false],
    ['an instance with another account', gce({ bound_service_accounts: other.email }), machine(), false],
    ['a bound zone', gce(inZone), machine(), true],
    ['another zone', gce({ bound_zones: 'us-east1-b' }), machine(), false],
    ['a bound region', gce(inRegion), machine(), true],
    ['another region', gce({ bound_regions: 'us-east1' }), machine(), false],
    ['a bound zone in another region', gce({ ...inZone, bound_regions: 'us-east1' }), machine(), true],
    ['a bound label', gce({ bound_labels: 'env:prod' }), machine(), true],
    ['a missing label', gce({ bound_labels: 'env:prod,team:a' }), machine(), false],
    ['a zonal group', gce({ ...inZone, bound_instance_groups: 'back,front' }), machine(), true],
    ['a regional group', gce({ ...inRegion, bound_instance_groups: 'wide' }), machine(), true],
    ['another group', gce({ ...inZone, bound_instance_groups: 'back' }), machine(), false],
    ['a group that does not exist', gce({ ...inZone, bound_instance_groups: 'none' }), machine(), false],
    ['a stopped instance', gce(), machine({ instance_name: 'off' }), false],
    ['a deleted instance', gce(), machine({ instance_name: 'gone' }), false],
    ['an instance that was recreated', gce(), machine({ instance_id: '1' }), 'vault only'],
  ];
}
