/** Azure logins: resources for the mock, and cases as [name, role, login, outcome]; see the test for outcomes. */
import { rsaKey } from '../../../libs/testing/dist/clouds/index.js';

const SUBSCRIPTION = '5b000000-0000-4000-8000-000000000001';
const OTHER_SUBSCRIPTION = '5b000000-0000-4000-8000-000000000002';
const GROUP = `/subscriptions/${SUBSCRIPTION}/resourceGroups/shop`;
const VM = `${GROUP}/providers/Microsoft.Compute/virtualMachines/web`;
const SETS = `${GROUP}/providers/Microsoft.Compute/virtualMachineScaleSets`;
const IDENTITIES = `${GROUP}/providers/Microsoft.ManagedIdentity/userAssignedIdentities`;
const SITE = `${GROUP}/providers/Microsoft.Web/sites/store`;

export function azureCases(azure) {
  const shared = { principalId: 'oid-shared', clientId: 'app-shared' };
  const assigned = (value) => ({ [`${IDENTITIES}/shared`]: value });
  azure.add(`${IDENTITIES}/shared`, { properties: shared });
  azure.add(`${IDENTITIES}/pod`, { properties: { principalId: 'oid-pod', clientId: 'app-pod' } });
  azure.add(VM, { identity: { principalId: 'oid-web', userAssignedIdentities: assigned(shared) } });
  azure.add(`${VM}2`, { identity: { principalId: 'oid-web2' } });
  azure.add(`${SETS}/pool`, { identity: { principalId: 'oid-pool' } });
  azure.add(`${SETS}/flex`, { identity: { userAssignedIdentities: assigned({}) } });
  azure.add(VM.replace(/web$/, 'flex_1a2b3c4d'), { properties: { virtualMachineScaleSet: { id: `${SETS}/flex` } } });
  azure.add(VM.replace(/web$/, 'flex_plain'), { properties: {} });
  azure.add(SITE, { identity: { principalId: 'oid-site' } });
  azure.machine = {
    claims: { oid: 'oid-web', appid: 'app-web', xms_mirid: VM },
    compute: {
      name: 'web',
      resourceGroupName: 'shop',
      subscriptionId: SUBSCRIPTION,
      vmScaleSetName: '',
      resourceId: VM,
    },
  };

  const place = { subscription_id: SUBSCRIPTION, resource_group_name: 'shop' };
  const jwt = (claims, key) => ({
    jwt: azure.token({ ...azure.machine.claims, groups: ['g1', 'g2'], ...claims }, key),
  });
  const vm = (claims, more) => ({ ...jwt(claims), ...place, vm_name: 'web', ...more });
  const set = (name, claims) => ({ ...jwt(claims), ...place, vmss_name: name });
  const pool = set('pool', { oid: 'oid-pool', xms_mirid: `${SETS}/pool` });
  const ofShared = { oid: 'oid-shared', appid: 'app-shared', xms_mirid: `${IDENTITIES}/shared` };
  const ofPod = { oid: 'oid-pod', appid: 'app-pod', xms_mirid: `${IDENTITIES}/pod` };
  const site = { ...jwt({ oid: 'oid-site', xms_mirid: SITE }), ...place, resource_id: SITE };
  const any = { bound_service_principal_ids: '*' };
  const inShop = { ...any, bound_resource_groups: 'SHOP', bound_subscription_ids: SUBSCRIPTION };
  const past = Math.floor(Date.now() / 1000) - 600;
  return [
    ['a bound principal', { bound_service_principal_ids: 'x,oid-web' }, jwt(), true],
    ['a principal in upper case', { bound_service_principal_ids: 'OID-WEB' }, jwt(), true],
    ['another principal', { bound_service_principal_ids: 'x' }, jwt(), false],
    ['a wildcard among principals', { bound_service_principal_ids: '*,x' }, jwt(), false],
    ['a bound group', { bound_group_ids: 'g2,g3' }, jwt(), true],
    ['another group', { bound_group_ids: 'g3' }, jwt(), false],
    ['any group, and a token without groups', { bound_group_ids: '*' }, jwt({ groups: undefined }), true],
    ['two wildcards', { ...any, bound_group_ids: '*' }, jwt(), false],
    [
      'a bound principal in another group',
      { bound_service_principal_ids: 'oid-web', bound_group_ids: 'x' },
      jwt(),
      false,
    ],
    ['another tenant', any, jwt({ iss: 'https://sts.windows.net/other/', tid: 'other' }), false],
    ['a v2.0 token', any, jwt({ iss: `https://login.microsoftonline.com/${azure.config.tenant_id}/v2.0` }), false],
    ['another audience', any, jwt({ aud: 'https://vault.azure.net' }), false],
    ['an audience without its slash', any, jwt({ aud: 'https://management.azure.com' }), false],
    ['an expired token', any, jwt({ exp: past }), false],
    ['a token without expiry', any, jwt({ exp: undefined }), false],
    ['a token of the future', any, jwt({ nbf: past + 1800 }), false],
    ['an unknown key', any, jwt({}, rsaKey('entra-key')), false],
    ['a VM that no bound needs', any, vm(), true],
    ['another VM that no bound needs', any, vm({}, { vm_name: 'web2' }), { without: 'vm_name' }],
    ['a VM', inShop, vm(), true],
    ['a VM by its resource group alone', { bound_resource_groups: 'shop' }, vm(), false],
    ['a VM in a bound location', { ...any, bound_locations: 'WestEurope' }, vm(), true],
    ['a VM in another location', { ...any, bound_locations: 'eastus' }, vm(), false],
    ['a VM in another subscription', { ...any, bound_subscription_ids: OTHER_SUBSCRIPTION }, vm(), false],
    ['a VM in another resource group', { ...any, bound_resource_groups: 'bank' }, vm(), false],
    ['a VM without its subscription', inShop, vm({}, { subscription_id: '' }), false],
    ['the name of another VM', inShop, vm({}, { vm_name: 'web2' }), false],
    ['a VM that does not exist', inShop, vm({ xms_mirid: `${VM}3` }, { vm_name: 'web3' }), false],
    ['a VM that was recreated', inShop, vm({ oid: 'oid-old' }), false],
    ['a VM without resource claims', inShop, vm({ xms_mirid: undefined }), false],
    ['a VM with a user-assigned identity', inShop, vm({ ...ofShared, xms_az_rid: VM }), true],
    ['a user-assigned identity without xms_az_rid', inShop, vm(ofShared), false],
    ['an identity that the VM lacks', inShop, vm({ ...ofPod, xms_az_rid: VM }), true],
    ['a VM where a scale set is bound', { ...any, bound_scale_sets: 'pool' }, vm(), false],
    ['a scale set', { ...any, bound_scale_sets: 'pool' }, pool, true],
    ['a scale set and its instance', inShop, { ...pool, vm_name: 'pool_0' }, { without: 'vm_name' }],
    ['another scale set', { ...any, bound_scale_sets: 'flex' }, pool, false],
    ['a flexible scale set', inShop, set('flex', { ...ofShared, xms_az_rid: `${SETS}/flex` }), true],
    [
      'a VM of a flexible scale set',
      inShop,
      set('flex', { ...ofShared, xms_az_rid: VM.replace(/web$/, 'flex_1a2b3c4d') }),
      true,
    ],
    [
      'a VM that is only named like a member of a scale set',
      { ...any, bound_scale_sets: 'flex' },
      set('flex', { ...ofShared, xms_az_rid: VM.replace(/web$/, 'flex_plain') }),
      'vault only',
    ],
    [
      'a VM of the same name in another subscription',
      inShop,
      vm({ ...ofPod, xms_az_rid: VM.replace(SUBSCRIPTION, OTHER_SUBSCRIPTION) }),
      'vault only',
    ],
    ['a resource ID', { ...inShop, bound_locations: '' }, site, true],
    ['a resource ID and a bound location', { ...inShop, bound_locations: 'westeurope' }, site, false],
    ['a resource ID where a scale set is bound', { ...any, bound_scale_sets: 'pool' }, site, false],
    ['the ID of another resource', inShop, { ...site, resource_id: VM }, false],
    [
      'a resource ID and another resource group',
      { ...any, bound_resource_groups: 'bank' },
      { ...site, resource_group_name: 'bank' },
      false,
    ],
    [
      'a resource ID and another subscription',
      { ...any, bound_subscription_ids: OTHER_SUBSCRIPTION },
      { ...site, subscription_id: OTHER_SUBSCRIPTION },
      'vault only',
    ],
    ['a workload identity', inShop, { ...jwt(ofPod), ...place }, false],
    [
      'a workload identity without resource claims',
      inShop,
      { ...jwt({ ...ofPod, xms_mirid: undefined }), ...place },
      false,
    ],
    [
      'a workload identity by its resource ID',
      inShop,
      { ...jwt(ofPod), ...place, resource_id: `${IDENTITIES}/pod` },
      false,
    ],
    [
      'a workload identity that names a resource of its group',
      inShop,
      { ...site, ...jwt(ofPod) },
      { without: 'resource_id' },
    ],
    ['a workload identity on a node', inShop, set('pool', ofPod), false],
    [
      'a workload identity and a bound location',
      { ...inShop, bound_locations: 'westeurope' },
      { ...jwt(ofPod), ...place },
      false,
    ],
    [
      'an application that is no managed identity',
      inShop,
      { ...site, ...jwt({ ...ofPod, oid: 'x', appid: 'x' }) },
      false,
    ],
  ];
}
