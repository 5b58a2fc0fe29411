export default {
  screens: {
    'auth-method': { at: 'engine/auth/directory/', there: /ldaps:\/\/ldap\.example\.com/ },
    configure: { at: 'configure/auth/directory/?kind=config', there: /Bind password/ },
    'guide-pki': { at: 'setup?guide=pki', there: /Root common name/ },
  },
  fill: async (ask) => {
    await ask('POST', 'sys/auth/directory', { type: 'ldap' });
    await ask('POST', 'auth/directory/config', {
      ...{ url: 'ldaps://ldap.example.com', binddn: 'cn=coffer,ou=services,dc=example,dc=com', bindpass: 'bind-pw' },
      ...{ userdn: 'ou=people,dc=example,dc=com', userattr: 'uid', groupdn: 'ou=groups,dc=example,dc=com' },
    });
    for (const group of ['engineers', 'support'])
      await ask('POST', `auth/directory/groups/${group}`, { policies: 'shop' });
  },
  prepare: async (write) => {
    await write('auth/approle/role/shop', {});
    await write('sys/mounts/issuing', { type: 'pki' });
  },
  requests: (responses) => ({
    'GET auth/{approle}/role/{role_name}/role-id': () => ({ approle: 'approle', role_name: 'shop' }),
    'POST auth/{approle}/role/{role_name}/secret-id': () => ({ approle: 'approle', role_name: 'shop' }),
    'POST {pki}/intermediate/generate/{exported}': () => ({
      pki: 'issuing',
      exported: 'internal',
      common_name: 'Issuing CA',
      key_type: 'ec',
    }),
    'POST {pki}/root/sign-intermediate': () => ({
      pki: 'pki',
      ttl: '1h',
      csr: responses['POST {pki}/intermediate/generate/{exported}'].data.csr,
    }),
    'POST {pki}/intermediate/set-signed': () => ({
      pki: 'issuing',
      certificate: responses['POST {pki}/root/sign-intermediate'].data.certificate,
    }),
  }),
  testedElsewhere: [],
};
