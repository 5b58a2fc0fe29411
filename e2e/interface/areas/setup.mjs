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
  prepare: async () => undefined,
  requests: () => ({}),
  testedElsewhere: [],
};
