import { withoutSecrets } from './hide-secrets.ts';

it.each([
  ['url', 'ldaps://admin:X@dc1,ldaps://admin:X@dc2', 'ldaps://admin:[hidden]@dc1,ldaps://admin:[hidden]@dc2'],
  ['address', 'https://ann:X/X@X@host/a', 'https://ann:[hidden]@host/a'],
  ['jwks_url', 'https://X@host/keys?sig=X&v=X', 'https://[hidden]@host/keys?sig=[hidden]&v=[hidden]'],
  ['jwks_url', 'https://host/keys?X', 'https://host/keys?[hidden]'],
  ['connection_url', 'db://host/a?sslmode=disable&password=X', 'db://host/a?sslmode=disable&password=[hidden]'],
  ['connection_url', "host=a password='X X' user=b", 'host=a password=[hidden] user=b'],
  ['connection_url', 'server=a;Pwd=X;user=b', 'server=a;Pwd=[hidden];user=b'],
  ['creation_statements', "CREATE USER a PASSWORD 'X''X';", "CREATE USER a PASSWORD '[hidden]';"],
  ['creation_statements', "CREATE USER a IDENTIFIED BY 'X'", "CREATE USER a IDENTIFIED BY '[hidden]'"],
  ['statements', 'CREATE USER a IDENTIFIED BY "X X"', 'CREATE USER a IDENTIFIED BY "[hidden]"'],
  ['statements', 'ALTER USER a IDENTIFIED BY X;', 'ALTER USER a IDENTIFIED BY [hidden];'],
  ['statements', "ALTER ROLE a PASSWORD E'X\\'X';", "ALTER ROLE a PASSWORD E'[hidden]';"],
  ['statements', "ALTER ROLE a PASSWORD\n\t'X'", "ALTER ROLE a PASSWORD\n\t'[hidden]'"],
  ['statements', 'ALTER ROLE a PASSWORD $p$X $$ X$p$;', 'ALTER ROLE a PASSWORD $p$[hidden]$p$;'],
  ...[
    'CREATE USER a PASSWORD = "X"',
    'CREATE USER a PASSWORD = X MUST_CHANGE_PASSWORD = FALSE',
    'CREATE USER IF NOT EXISTS a IDENTIFIED BY X',
    "ALTER USER a IDENTIFIED WITH 'mysql_native_password' BY 'X'",
    "ALTER USER a IDENTIFIED WITH caching_sha2_password AS 'X'",
    'ALTER USER a IDENTIFIED WITH mysql_native_password AS X',
    "ALTER USER a IDENTIFIED VIA ed25519 USING PASSWORD('X')",
    "ALTER USER a IDENTIFIED BY VALUES 'X'",
    "ALTER USER a IDENTIFIED BY '{{password}}' REPLACE 'X'",
    "SET PASSWORD FOR 'a'@'%' = 'X'",
    "CREATE CREDENTIAL a WITH IDENTITY = 'b', SECRET = 'X'",
    '["~*", ">X", "+@read"]',
    '{"db": "admin", "pwd": "X"}',
  ].map((text) => ['creation_statements', text, text.replace(/\bX\b/, '[hidden]')]),
  ['creation_ldif', 'userPassword:X\nsambaNTPassword:  X', 'userPassword:[hidden]\nsambaNTPassword:  [hidden]'],
  ['aws_secret_access_key', 'X', '[hidden]'],
  ['creation_ldif', 'dn: a\nuserPassword: X\ncn: a', 'dn: a\nuserPassword: [hidden]\ncn: a'],
  ['certificate', '-----BEGIN EC PRIVATE KEY-----\nX', '[hidden]'],
  ...[
    'password',
    'bindpass',
    'client_secret',
    'API-Key',
    'apiKey',
    'Authorization',
    'github_token',
    'slackToken',
    'secret_id',
  ].map((field) => [field, 'X', '[hidden]']),
])('hides the secret in %s: %s', (field, text, shown) => {
  expect(withoutSecrets(text, field)).toBe(shown);
});

it.each([
  ['connection_url', 'postgres://{{username}}:{{password}}@db:5432/shop?sslmode=require'],
  ['connection_url', 'user={{username}} password={{password}}'],
  ['creation_statements', "CREATE ROLE a PASSWORD '{{password}}'"],
  ['creation_statements', 'CREATE USER a IDENTIFIED BY "{{password}}"'],
  ['creation_statements', 'CREATE USER a IDENTIFIED BY {{password}}'],
  ['creation_statements', 'CREATE USER a IDENTIFIED WITH AWSAuthenticationPlugin REQUIRE SSL PASSWORD EXPIRE NEVER'],
  ['creation_statements', "CREATE USER a PASSWORD = '{{password}}' MUST_CHANGE_PASSWORD = FALSE"],
  ['creation_statements', "SET PASSWORD FOR '{{name}}'@'%' = PASSWORD('{{password}}')"],
  ['creation_ldif', 'userPassword: {{.Password}}\nunicodePwd:: {{.Password | utf16le | base64}}'],
  ['allowed_redirect_uris', 'http://localhost:8250/users/ann@example.com'],
  ['password_policy', 'digits'],
  ['token_policies', 'secret'],
  ['password', ''],
])('keeps %s: %s', (field, text) => {
  expect(withoutSecrets(text, field)).toBe(text);
});

it.each([
  ['creation_statements', Buffer.from("CREATE USER a PASSWORD 'hunter22'").toString('base64')],
  ['creation_statements', 'CREATE USER a PASSWORD hunter22'],
  ['connection_url', 'scott/hunter22@db:1521/shop'],
  ['connection_url', 'Server=db;Pwd={a;hunter22};Uid=a'],
  ['connection_url', 'host=db password = hunter22'],
  ['connection_url', 'postgres://app:123/hunter22@db/shop'],
  ['connection_url', 'mongodb://db/?authMechanismProperties=AWS_SESSION_TOKEN:hunter22'],
  ['pem_bundle', 'hunter22'],
])('hides the secret in the %s %j', (field, text) => {
  const shown = withoutSecrets(text, field);
  expect([shown.includes('[hidden]'), shown.includes('hunter22')]).toEqual([true, false]);
});
