import { X509Certificate } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { field, hold } from '../checks/common.mjs';
import { until } from '../services.mjs';
import { enabled, holds, kvHolds, printsAll, refused } from './rows.mjs';

const asUser = ({ username, password }) => `host=postgres dbname=myapp user=${username} password=${password}`;

const credentials = (t) => {
  const { stdout } = t.result;
  return { username: field(stdout, 'username'), password: field(stdout, 'password'), lease: field(stdout, 'lease_id') };
};

const awsKey = async (t, arn) => {
  const key = field(t.result.stdout, 'access_key');
  const answer = await t.services.awsCall('sts', { Action: 'GetCallerIdentity', Version: '2011-06-15', as: key });
  hold(key && answer.includes(arn), `AWS takes the key ${key} for ${answer.match(/<Arn>(.*?)</)?.[1]}`);
  return answer.match(/user\/([^<]+)</)?.[1];
};

const certificateIn = (t, file) => new X509Certificate(readFileSync(t.at(file)));

export const secretsEngines = {
  'secrets-engines/1-key-value-store-v2': {
    server: 'main',
    items: [
      enabled('vault secrets enable -path=secret kv-v2', 'secret/', 'kv'),
      kvHolds('vault kv put secret/myapp/config', 1, {
        database_url: 'postgresql://user:pass@db:5432/myapp',
        api_key: 'sk-1234567890abcdef',
        debug: 'true',
      }),
      printsAll('vault kv get secret/myapp/config', ['postgresql://user:pass@db:5432/myapp', 'sk-1234567890abcdef']),
      {
        begins: 'vault kv get -field=database_url',
        expect: 'prints the value alone',
        check: (t) =>
          hold(t.result.stdout.trim() === 'postgresql://user:pass@db:5432/myapp', `prints ${t.result.stdout}`),
      },
      kvHolds('vault kv put secret/myapp/config', 2, {
        database_url: 'postgresql://user:newpass@db:5432/myapp',
        api_key: 'sk-new1234567890abcdef',
      }),
      {
        begins: 'vault kv get -version=1',
        expect: 'prints the values of version 1',
        check: (t) =>
          hold(t.result.stdout.includes('user:pass@db') && !t.result.stdout.includes('newpass'), t.result.stdout),
      },
      {
        begins: 'vault kv delete',
        expect: 'version 2 is deleted and can be brought back',
        check: async (t) => {
          const { status } = await t.api('GET', 'secret/data/myapp/config');
          const version = (await t.api('GET', 'secret/metadata/myapp/config')).body.data.versions[2];
          hold(status === 404 && version.deletion_time !== '' && !version.destroyed, `reading it answers ${status}`);
        },
      },
      {
        begins: 'vault kv destroy -versions=1,2',
        expect: 'both versions are destroyed',
        check: async (t) => {
          const { versions } = (await t.api('GET', 'secret/metadata/myapp/config')).body.data;
          hold(versions[1].destroyed && versions[2].destroyed, JSON.stringify(versions));
        },
      },
      holds('vault kv metadata put -max-versions=5', 'secret/metadata/myapp/config', { max_versions: 5 }),
      printsAll('vault kv metadata get', ['max_versions', 'Version 1', 'Version 2', 'destroyed']),
    ],
  },
  'secrets-engines/2-dynamic-database-secrets': {
    server: 'main',
    needs: ['postgres'],
    items: [
      enabled('vault secrets enable database', 'database/', 'database'),
      holds('vault write database/config/postgresql', 'database/config/postgresql', {
        plugin_name: 'postgresql-database-plugin',
        allowed_roles: ['readonly', 'readwrite'],
      }),
      holds('vault write database/roles/readonly', 'database/roles/readonly', {
        db_name: 'postgresql',
        default_ttl: 3600,
        max_ttl: 86400,
      }),
      holds('vault write database/roles/readwrite', 'database/roles/readwrite', {
        db_name: 'postgresql',
        default_ttl: 1800,
        max_ttl: 7200,
      }),
      {
        begins: 'vault read database/creds/readonly',
        expect: 'the user can read the tables of myapp, and not write',
        check: (t) => {
          const user = (t.kept.reader = credentials(t));
          hold(t.services.sql('SELECT count(*) FROM items', asUser(user)) === '2', 'cannot read');
          hold(
            refused(() => t.services.sql("INSERT INTO items VALUES ('x')", asUser(user))),
            'can write',
          );
        },
      },
      {
        begins: 'vault read database/creds/readwrite',
        expect: 'the user can write',
        check: (t) =>
          t.services.sql(
            "INSERT INTO items VALUES ('a table'); DELETE FROM items WHERE name = 'a table'",
            asUser(credentials(t)),
          ),
      },
      {
        begins: 'vault list sys/leases/lookup/database/creds/readonly',
        expect: "lists the lease of the reader's credentials",
        check: (t) =>
          hold(
            t.kept.reader && t.result.stdout.includes(t.kept.reader.lease.split('/').at(-1)),
            `prints ${t.result.stdout}`,
          ),
      },
      {
        begins: 'vault lease revoke',
        replace: [
          ['database/creds/readonly/lease_id', (t) => t.kept.reader?.lease, 'the id of the lease given out above'],
        ],
        expect: 'the user can no longer log in',
        check: (t) =>
          until('the end of the user', () => refused(() => t.services.sql('SELECT 1', asUser(t.kept.reader)))),
      },
      {
        begins: 'vault write -force database/rotate-root/postgresql',
        expect: 'the old password is refused, and the engine goes on with a new one',
        check: async (t) => {
          hold(
            refused(() => t.services.sql('SELECT 1', asUser({ username: 'vault', password: 'vaultpassword' }))),
            'the old password still works',
          );
          hold((await t.api('GET', 'database/creds/readonly')).status === 200, 'no credentials after the rotation');
        },
      },
    ],
  },
  'secrets-engines/3-aws-secrets-engine': {
    server: 'main',
    needs: ['aws'],
    items: [
      enabled('vault secrets enable aws', 'aws/', 'aws'),
      holds('vault write aws/config/root', 'aws/config/root', {
        access_key: 'AKIAIOSFODNN7EXAMPLE',
        region: 'us-east-1',
      }),
      holds('vault write aws/roles/ec2-readonly', 'aws/roles/ec2-readonly', { credential_type: 'iam_user' }),
      holds(
        'vault write aws/roles/s3-admin',
        'aws/roles/s3-admin',
        { policy_arns: ['arn:aws:iam::aws:policy/AmazonS3FullAccess'] },
        { vault: 'Vault refuses default_sts_ttl and max_sts_ttl for an iam_user' },
      ),
      {
        begins: 'vault read aws/creds/ec2-readonly',
        expect: 'AWS knows the key, and its user has the policy of the role',
        check: async (t) => {
          const user = await awsKey(t, ':user/');
          const { length } =
            (
              await t.services.awsCall('iam', { Action: 'ListUserPolicies', Version: '2010-05-08', UserName: user })
            ).match(/<member>/g) ?? [];
          hold(length === 1, `the user ${user} has ${length ?? 0} policies`);
        },
      },
      {
        begins: 'vault read aws/creds/s3-admin',
        expect: 'AWS knows the key, and its user has AmazonS3FullAccess',
        check: async (t) => {
          const user = await awsKey(t, ':user/');
          const policies = await t.services.awsCall('iam', {
            Action: 'ListAttachedUserPolicies',
            Version: '2010-05-08',
            UserName: user,
          });
          hold(policies.includes('AmazonS3FullAccess'), `the user ${user} lacks it`);
        },
      },
      holds('vault write aws/roles/deploy-role', 'aws/roles/deploy-role', {
        credential_type: 'assumed_role',
        role_arns: ['arn:aws:iam::123456789012:role/MyRole'],
        default_sts_ttl: 3600,
      }),
      {
        begins: 'vault read aws/sts/deploy-role',
        expect: 'AWS takes the key for the role MyRole',
        check: (t) => awsKey(t, ':assumed-role/MyRole/'),
      },
    ],
  },
  'secrets-engines/4-pki-public-key-infrastructure': {
    server: 'main',
    items: [
      enabled('vault secrets enable pki', 'pki/', 'pki'),
      holds('vault write pki/config/urls', 'pki/config/urls', {
        issuing_certificates: ['http://127.0.0.1:8200/v1/pki/ca'],
        crl_distribution_points: ['http://127.0.0.1:8200/v1/pki/crl'],
      }),
      {
        begins: 'vault write -field=certificate pki/root/generate/internal',
        expect: 'CA_cert.crt is the certificate of an authority that signed itself',
        vault: 'a mount allows 768 hours unless it is tuned, so that the root lives for a month and not for ten years',
        check: (t) => {
          const root = certificateIn(t, 'CA_cert.crt');
          hold(root.ca && root.subject === 'CN=My Company Root CA' && root.verify(root.publicKey), root.subject);
        },
      },
      enabled('vault secrets enable -path=pki_int pki', 'pki_int/', 'pki'),
      holds('vault secrets tune', 'sys/mounts/pki_int/tune', { max_lease_ttl: 43800 * 3600 }),
      {
        begins: 'vault write -format=json pki_int/intermediate/generate/internal',
        expect: 'pki_intermediate.csr is a request for the intermediate authority',
        check: async (t) => {
          const { stdout } = await t.run('openssl req -noout -verify -subject -in pki_intermediate.csr 2>&1');
          hold(/verify OK/i.test(stdout) && stdout.includes('My Company Intermediate Authority'), stdout.trim());
        },
      },
      {
        begins: 'vault write -format=json pki/root/sign-intermediate',
        expect: 'intermediate.cert.pem is an authority signed by the root',
        check: (t) => {
          const [root, intermediate] = [certificateIn(t, 'CA_cert.crt'), certificateIn(t, 'intermediate.cert.pem')];
          hold(intermediate.ca && intermediate.verify(root.publicKey), `issued by ${intermediate.issuer}`);
        },
      },
      {
        begins: 'vault write pki_int/intermediate/set-signed',
        expect: 'pki_int serves the signed certificate as its own',
        check: async (t) =>
          hold(
            new X509Certificate((await t.api('GET', 'pki_int/ca/pem')).text).fingerprint ===
              certificateIn(t, 'intermediate.cert.pem').fingerprint,
            'another certificate',
          ),
      },
      holds('vault write pki_int/roles/example-dot-com', 'pki_int/roles/example-dot-com', {
        allowed_domains: ['example.com'],
        allow_subdomains: true,
        max_ttl: 720 * 3600,
      }),
      {
        begins: 'vault write pki_int/issue/example-dot-com',
        expect: 'prints a certificate for test.example.com for a day, signed by the intermediate',
        check: (t) => {
          const certificate = new X509Certificate(
            t.result.stdout.match(/^certificate\s+(-----BEGIN[^]*?-----END CERTIFICATE-----)/m)[1],
          );
          const hours = (Date.parse(certificate.validTo) - Date.parse(certificate.validFrom)) / 3600000;
          hold(
            certificate.checkHost('test.example.com') &&
              Math.abs(hours - 24) < 0.1 &&
              certificate.verify(certificateIn(t, 'intermediate.cert.pem').publicKey),
            `${certificate.subjectAltName}, ${hours} hours`,
          );
          t.kept.serial = field(t.result.stdout, 'serial_number');
        },
      },
      {
        begins: 'vault write pki_int/revoke',
        replace: [
          [
            '39:dd:2e:90:b7:23:1f:8d:d3:7d:31:c5:1b:da:84:d0:5b:65:31:58',
            (t) => t.kept.serial,
            'the serial number of the certificate issued above',
          ],
        ],
        expect: 'the certificate is revoked, and its number is in the list of revoked ones',
        check: async (t) => {
          hold(
            (await t.api('GET', `pki_int/cert/${t.kept.serial}`)).body.data.revocation_time > 0,
            'it is not revoked',
          );
          writeFileSync(t.at('crl.pem'), (await t.api('GET', 'pki_int/crl/pem')).text);
          const { stdout } = await t.run('openssl crl -noout -text -in crl.pem');
          hold(stdout.toLowerCase().includes(t.kept.serial.replaceAll(':', '').toLowerCase()), 'it is not in the list');
        },
      },
    ],
  },
};
