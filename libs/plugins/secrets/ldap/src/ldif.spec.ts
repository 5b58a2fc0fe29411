import { parseLdif } from './ldif.ts';

it('reads entries, changes and removals, with comments, folded lines and base64', () => {
  const text = [
    'version: 1',
    '# an entry',
    'dn: cn=ann,dc=example,',
    ' dc=com',
    'objectClass: top',
    'objectclass: person',
    'sn:: QmVyZw==',
    '',
    '  ',
    'dn: cn=team,dc=example,dc=com',
    'changetype: modify',
    'add: member',
    'member: cn=ann',
    'member: cn=bob',
    '-',
    'delete: description',
    '-',
    'replace: add',
    'add: a value of an attribute that is named so',
    '',
    'dn: cn=old,dc=example,dc=com',
    'changetype: delete',
    '',
  ];
  const expected = [
    {
      type: 'add',
      dn: 'cn=ann,dc=example,dc=com',
      attributes: [
        { attribute: 'objectClass', values: ['top', 'person'] },
        { attribute: 'sn', values: [Buffer.from('Berg')] },
      ],
    },
    {
      type: 'modify',
      dn: 'cn=team,dc=example,dc=com',
      changes: [
        { operation: 'add', attribute: 'member', values: ['cn=ann', 'cn=bob'] },
        { operation: 'delete', attribute: 'description', values: [] },
        { operation: 'replace', attribute: 'add', values: ['a value of an attribute that is named so'] },
      ],
    },
    { type: 'delete', dn: 'cn=old,dc=example,dc=com' },
  ];
  expect(parseLdif(text.join('\n'))).toEqual(expected);
  expect(parseLdif(text.join('\r\n'))).toEqual(expected);
});

it.each([
  ['cn: ann', 'each record must begin with "dn: …"'],
  ['dn: cn=ann', 'an added entry must have attributes'],
  ['dn: cn=ann\nno colon', 'expected lines of the form'],
  ['dn: cn=ann\nsn:: %%%', 'not valid base64'],
  ['dn: cn=ann\nsn:< file:///etc/passwd', 'values are not read from URLs'],
  ['dn: cn=ann\nsn: a\n-', '"-" is allowed only between'],
  ['dn: cn=ann\nchangetype: modrdn\nnewrdn: cn=bob', 'expected add, modify or delete'],
  ['dn: cn=ann\nchangetype: delete\nsn: a', 'expected add, modify or delete'],
  ['dn: cn=ann\nchangetype: modify', 'requires at least one change'],
  ['dn: cn=ann\nchangetype: modify\nreplace: sn\nmail: a', 'expected "add:", "delete:" or "replace:"'],
])('refuses %j', (text, message) => {
  expect(() => parseLdif(text)).toThrow(message);
});
