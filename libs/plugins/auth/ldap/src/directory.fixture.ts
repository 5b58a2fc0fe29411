import { escapeDnValue } from '@coffer/ldap-client';

const base64 = (text: string): string => Buffer.from(text).toString('base64');

const entry = (dn: string, ...lines: string[]): string => [`dn:: ${base64(dn)}`, ...lines].join('\n');

const person = (uid: string, password = `${uid}-pw`, folder = 'people', ...more: string[]): string =>
  entry(
    `uid=${escapeDnValue(uid)},ou=${folder},dc=example,dc=com`,
    'objectClass: inetOrgPerson',
    'objectClass: extensibleObject',
    `uid:: ${base64(uid)}`,
    `sn:: ${base64(uid)}`,
    `userPassword: ${password}`,
    ...(more.length > 0 ? more : [`cn:: ${base64(uid)}`]),
  );

const group = (cn: string, folder: string, ...members: string[]): string =>
  entry(
    `cn=${escapeDnValue(cn)},ou=${folder},dc=example,dc=com`,
    'objectClass: groupOfNames',
    `cn: ${cn}`,
    ...members.map((member) => `member: ${member},dc=example,dc=com`),
  );

/** Attributes of Active Directory. */
export const SCHEMA = [
  "attributetype ( 1.2.840.113556.1.4.656 NAME 'userPrincipalName' EQUALITY caseIgnoreMatch SYNTAX 1.3.6.1.4.1.1466.115.121.1.15 )",
  "attributetype ( 1.2.840.113556.1.4.221 NAME 'sAMAccountName' EQUALITY caseIgnoreMatch SYNTAX 1.3.6.1.4.1.1466.115.121.1.15 )",
  "attributetype ( 1.2.840.113556.1.4.1301 NAME 'tokenGroups' SYNTAX 1.3.6.1.4.1.1466.115.121.1.40 )",
];

/** A group by its number, as Active Directory finds it, and its name in the fixture, which is as long. */
export const SID = { base: '<SID=S-1-5-32-1111-2222-3333-4444444>', dn: 'cn=admins,ou=groups,dc=example,dc=com' };
const SID_BYTES = '01050000000000052000000057040000ae080000050d00001cd14300';

/** What the specs find in their directory. Passwords are `<uid>-pw`. */
export const LDIF = [
  entry('dc=example,dc=com', 'objectClass: dcObject', 'objectClass: organization', 'dc: example', 'o: Example'),
  ...['people', 'groups', 'services', 'open'].map((ou) =>
    entry(`ou=${ou},dc=example,dc=com`, 'objectClass: organizationalUnit', `ou: ${ou}`),
  ),
  person('ann', 'ann-pw', 'people', 'cn: Ann Berg', 'mail: ann@example.com'),
  person('carl', 'carl-pw', 'people', 'cn: Carl Ek', 'userPrincipalName: carl@example.com', 'sAMAccountName: cek'),
  person('bob', 'bob-pw', 'people', 'cn: bob', `tokenGroups:: ${Buffer.from(SID_BYTES, 'hex').toString('base64')}`),
  person('zoe'),
  person('temp'),
  person('two', 'two-pw', 'people', 'cn: Two', 'cn: Twice'),
  ...['eve (temp)', 'a,b+c=d', 'star*'].map((name) => person(name, 'odd-pw')),
  person('guest', 'guest-pw', 'open'),
  entry('cn=svc,ou=services,dc=example,dc=com', 'objectClass: person', 'cn: svc', 'sn: svc', 'userPassword: svc-pw'),
  entry(
    'cn=zoe,ou=services,dc=example,dc=com',
    'objectClass: alias',
    'objectClass: extensibleObject',
    'cn: zoe',
    'aliasedObjectName: uid=zoe,ou=people,dc=example,dc=com',
  ),
  group('engineers', 'groups', 'uid=ann,ou=people', 'uid=bob,ou=people'),
  group('admins', 'groups', 'uid=ann,ou=people'),
  group('everybody', 'groups', 'cn=engineers,ou=groups'),
  group('Research/100%', 'groups', 'uid=zoe,ou=people'),
  group('visitors', 'open', 'uid=guest,ou=open'),
].join('\n\n');
