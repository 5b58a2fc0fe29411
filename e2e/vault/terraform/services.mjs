/** The servers that the company's secrets engines and auth methods connect to, and the certificates that it brings. */
import { execFileSync } from 'node:child_process';
import { X509Certificate, generateKeyPairSync, sign } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { EC2Client, RunInstancesCommand } from '@aws-sdk/client-ec2';
import { CreateUserCommand, IAMClient } from '@aws-sdk/client-iam';
import { FakeCluster, STEWARD } from '../../../libs/plugins/secrets/kubernetes/src/cluster.fixture.ts';
import {
  SLAPD_ADMIN,
  runInfluxdb,
  runMariadb,
  runMoto,
  runPostgresqlWithPasswords,
  runRabbitmq,
  runRedis,
  runSlapd,
} from '../../../libs/testing/dist/databases/index.js';
import { TestIssuer } from '../../../libs/testing/dist/issuer/index.js';
import { freePort } from '../../harness/program.mjs';

const BASE = 'dc=example,dc=com';
const DIRECTORY = [
  `dn: ${BASE}\nobjectClass: dcObject\nobjectClass: organization\ndc: example\no: Example\n`,
  ...['people', 'groups', 'services'].map((ou) => `dn: ou=${ou},${BASE}\nobjectClass: organizationalUnit\nou: ${ou}\n`),
  ...['printer', 'support-1', 'support-2'].map(
    (cn) => `dn: cn=${cn},ou=services,${BASE}\nobjectClass: person\ncn: ${cn}\nsn: ${cn}\nuserPassword: initial\n`,
  ),
].join('\n');

/** Each starts a server, hands `keep` the way to stop it, and returns members of the variable `outside`. */
const SERVICES = {
  async rabbitmq(keep) {
    const { url, program } = await runRabbitmq();
    keep(() => program.remove());
    return { rabbitmq_url: url };
  },

  async aws(keep, directory) {
    const { url, program } = await runMoto();
    keep(() => program.remove());
    const credentials = { accessKeyId: 'AKIAIOSFODNN7EXAMPLE', secretAccessKey: 'secret' };
    const settings = { endpoint: url, region: 'us-east-1', credentials };
    const [iam, ec2] = [new IAMClient(settings), new EC2Client(settings)];
    keep(() => [iam, ec2].forEach((client) => client.destroy()));
    for (const name of ['reports', 'mailer']) await iam.send(new CreateUserCommand({ UserName: name }));
    const imageId = 'ami-12c6146b';
    const { Instances } = await ec2.send(new RunInstancesCommand({ ImageId: imageId, MinCount: 1, MaxCount: 1 }));
    const instance = { instanceId: Instances[0].InstanceId, imageId, pendingTime: '2026-01-01T00:00:00Z' };
    const document = Buffer.from(JSON.stringify({ ...instance, accountId: '123456789012', region: 'us-east-1' }));
    const signer = selfSigned(directory, 'aws', ['-newkey', 'rsa:2048']);
    return {
      aws_url: url,
      aws_access_key: credentials.accessKeyId,
      aws_secret_key: credentials.secretAccessKey,
      aws_certificate: signer.certificate,
      aws_identity: document.toString('base64'),
      aws_signature: sign('sha256', document, signer.key).toString('base64'),
    };
  },

  async postgresql(keep) {
    const { port, run, program } = await runPostgresqlWithPasswords();
    keep(() => program.remove());
    run(
      "CREATE ROLE steward SUPERUSER LOGIN PASSWORD 'steward-pw'; CREATE ROLE batch LOGIN; CREATE ROLE nightly LOGIN",
    );
    return { postgresql_address: `127.0.0.1:${port}` };
  },

  async mariadb(keep) {
    const { port, run, program } = await runMariadb();
    keep(() => program.remove());
    run("CREATE USER steward@'%' IDENTIFIED BY 'steward-pw'; GRANT ALL ON *.* TO steward@'%' WITH GRANT OPTION");
    return { mariadb_address: `127.0.0.1:${port}` };
  },

  async redis(keep) {
    const { port, program } = await runRedis();
    keep(() => program.remove());
    return { redis_port: port };
  },

  async influxdb(keep) {
    const { port, program } = await runInfluxdb();
    keep(() => program.remove());
    return { influxdb_port: port };
  },

  async ldap(keep) {
    const { port, program } = await runSlapd({ ldif: DIRECTORY });
    keep(() => program.remove());
    return { ldap_url: `ldap://127.0.0.1:${port}`, ldap_dn: SLAPD_ADMIN.dn, ldap_password: SLAPD_ADMIN.password };
  },

  async kubernetes(keep) {
    const cluster = new FakeCluster();
    const url = await cluster.listen();
    keep(() => cluster.close());
    cluster.put('/api/v1/namespaces/payments/serviceaccounts/viewer');
    return { kubernetes_url: url, kubernetes_token: STEWARD };
  },

  async issuer(keep) {
    const issuer = await TestIssuer.open();
    keep(() => issuer.close());
    issuer.endpoints = { authorization_endpoint: `${issuer.url}/authorize`, token_endpoint: `${issuer.url}/token` };
    return { issuer_url: issuer.url };
  },

  /** No resource makes the engine connect to Consul. */
  consul: async () => ({ consul_address: `127.0.0.1:${await freePort()}`, consul_token: 'management-token' }),
};

const EC_KEY = ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256'];

function opensslReq(keyFile, subject, flags) {
  const args = ['req', '-nodes', '-keyout', keyFile, '-subj', `/CN=${subject}`, ...flags];
  return execFileSync('openssl', args, { encoding: 'utf8', stdio: 'pipe' });
}

function selfSigned(directory, name, keyFlags) {
  const keyFile = join(directory, `${name}.key`);
  const usage = ['-addext', 'keyUsage=critical,keyCertSign,cRLSign,digitalSignature'];
  const certificate = opensslReq(keyFile, name, ['-x509', ...keyFlags, ...usage]);
  return { certificate, key: readFileSync(keyFile, 'utf8') };
}

function certificates(directory) {
  const ca = selfSigned(directory, 'acquired', EC_KEY);
  const jwk = generateKeyPairSync('ec', { namedCurve: 'P-256' }).publicKey.export({ format: 'jwk' });
  return {
    ca_certificate: ca.certificate,
    ca_key: ca.key,
    public_key: new X509Certificate(ca.certificate).publicKey.export({ type: 'spki', format: 'pem' }),
    csr: opensslReq(join(directory, 'ledger.key'), 'ledger.svc.example.com', ['-new', ...EC_KEY]),
    spiffe_bundle: JSON.stringify({ keys: [{ ...jwk, kid: 'first', use: 'jwt-svid' }] }),
  };
}

/**
 * @param {string} directory for keys
 * @returns {Promise<{outside: Record<string, string | number>, stop(): Promise<void>}>}
 */
export async function startServices(directory) {
  const stops = [];
  const stop = async () => void (await Promise.all(stops.map((one) => one())));
  const results = await Promise.allSettled(
    Object.values(SERVICES).map((start) => start((one) => stops.push(one), directory)),
  );
  const failure = results.find(({ status }) => status === 'rejected');
  if (failure) {
    await stop();
    throw failure.reason;
  }
  return { outside: Object.assign(certificates(directory), ...results.map(({ value }) => value)), stop };
}
