/**
 * The agent, the server, the link and the disk fail in turn while tokens are renewed and replaced. An application reads its file all the time.
 *
 *   COFFER_AGENT_MINUTES=60 node --test e2e/chaos/agent.test.mjs
 */
import assert from 'node:assert/strict';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { Cluster, ServerProcess, call } from '../harness/cluster.mjs';
import { coffer, eventually, pause } from '../harness/program.mjs';
import { SmallDisk, noSmallDisks } from '../harness/small-disk.mjs';
import { openWay } from '../storage/way.mjs';

const minutes = Number(process.env.COFFER_AGENT_MINUTES ?? 0);
const skip = minutes > 0 ? (noSmallDisks() ?? false) : 'the long form alone: COFFER_AGENT_MINUTES';

/** Of the agent's token and of the application's. Both end for good after three times as long. */
const TTL_SECONDS = 20;
/** Faults that tokens outlive, and faults that they do not. */
const FAULT_SECONDS = [3, 12, 25];
/** The file has several blocks, so that a part of it could be seen. */
const PADDING = 20_000;
const TEMPLATE = `{{ with secret "auth/token/create" "ttl=${TTL_SECONDS}s" "explicit_max_ttl=${3 * TTL_SECONDS}s" }}{{ .Auth.ClientToken }}{{ end }}
{{ with secret "kv/round" }}{{ .Data.number }}{{ end }}
{{ printf "%0${PADDING}d" 1 }}`;
const WHOLE = new RegExp(`^(\\S+)\\n(\\d+)\\n0{${PADDING - 1}}1$`);
const POLICY = `path "auth/token/create" { capabilities = ["update"] }
  path "sys/events/subscribe/kv*" { capabilities = ["read"] }
  path "kv/*" { capabilities = ["read", "subscribe"] subscribe_event_types = ["kv*"] }`;

describe('an application beside an agent', { skip }, () => {
  let cluster;
  let way;
  let disk;
  let agent;
  const counts = { rounds: 0, reads: 0, uses: 0, tokens: new Set() };
  const at = (name) => join(cluster.folder, name);
  const launch = () => new ServerProcess([coffer, 'agent', `-config=${at('agent.hcl')}`], at('agent.log'));
  const lookUp = (token) => call(cluster.nodes[0].url, 'GET', 'auth/token/lookup-self', { token });

  /** @throws where the file is not whole */
  function read() {
    const text = readFileSync(at('disk/app.conf'), 'utf8');
    const [, token, round] = WHOLE.exec(text) ?? assert.fail(`a file of ${text.length} bytes is not whole`);
    counts.reads++;
    counts.tokens.add(token);
    return { token, round: Number(round) };
  }

  async function readFor(seconds, use = () => pause(20)) {
    for (const end = Date.now() + seconds * 1000; Date.now() < end;) await use(read());
  }

  /** A token may end just after it was replaced. */
  async function useToken({ token }) {
    const { status } = await lookUp(token);
    counts.uses++;
    assert.ok(status === 200 || read().token !== token, `its token is dead (${status}): ${agent.log.slice(-3000)}`);
    await pause(100);
  }

  /** Whether a token was made or renewed since then: before that, the agent has not met the server again. */
  async function isKeptSince(token, sinceMs) {
    const { status, body } = await lookUp(token);
    return status === 200 && Date.parse(body.data.expire_time) >= sinceMs + TTL_SECONDS * 1000;
  }

  async function recovered(round) {
    const sinceMs = Date.now();
    await cluster.must('PUT', 'kv/round', { number: round });
    await eventually(`the agent is back in round ${round}`, async () => {
      const file = read();
      const own = readFileSync(at('disk/token'), 'utf8');
      return file.round === round && (await isKeptSince(file.token, sinceMs)) && isKeptSince(own, sinceMs);
    });
  }

  const FAULTS = {
    agent: { begin: () => agent.end('SIGKILL'), end: () => void (agent = launch()) },
    server: {
      begin: () => cluster.kill(cluster.nodes[0]),
      end: () => cluster.restart(cluster.nodes[0]).then(() => cluster.ready()),
    },
    link: { begin: () => way.cut(), end: () => way.mend() },
    disk: { begin: () => disk.fill(), end: () => disk.free() },
  };

  before(async () => {
    cluster = await Cluster.start({ nodes: 1 });
    way = await openWay(cluster.nodes[0].apiPort);
    disk = new SmallDisk(at('disk'), { imageMiB: 8, poolMiB: 10 });
    await cluster.mountKv();
    await cluster.must('PUT', 'kv/round', { number: 0 });
    await cluster.must('PUT', 'sys/policies/acl/app', { policy: POLICY });
    await cluster.must('POST', 'sys/auth/approle', { type: 'approle' });
    const role = { token_policies: 'app', token_ttl: TTL_SECONDS, token_max_ttl: 3 * TTL_SECONDS };
    const bound = { bind_secret_id: false, secret_id_bound_cidrs: '127.0.0.1/32' };
    await cluster.must('POST', 'auth/approle/role/app', { ...role, ...bound });
    writeFileSync(at('role'), (await cluster.must('GET', 'auth/approle/role/app/role-id')).data.role_id);
    writeFileSync(at('app.tpl'), TEMPLATE);
    writeFileSync(
      at('agent.hcl'),
      `vault { address = "http://127.0.0.1:${way.port}" }
       auto_auth {
         method "approle" { config = { role_id_file_path = "${at('role')}" } }
         sink "file" { config = { path = "${at('disk/token')}" } }
       }
       template { source = "${at('app.tpl')}" destination = "${at('disk/app.conf')}" }`,
    );
    agent = launch();
    await eventually('the first files', async () => existsSync(at('disk/app.conf')) && existsSync(at('disk/token')));
  });
  after(async () => {
    await agent?.end();
    way?.close();
    disk?.remove();
    await cluster?.stop();
  });

  it('reads no half file, and no dead token once the agent has met the server again', async (test) => {
    const faults = Object.entries(FAULTS);
    for (const end = Date.now() + minutes * 60_000; Date.now() < end;) {
      const [name, fault] = faults[counts.rounds % faults.length];
      const seconds = FAULT_SECONDS[counts.rounds % FAULT_SECONDS.length];
      const round = ++counts.rounds;
      await fault.begin();
      await readFor(seconds);
      await fault.end();
      await recovered(round);
      await readFor(1.5 * TTL_SECONDS, useToken);
      console.log(`round ${round}: the ${name} for ${seconds} s; the agent has ${agent.residentMiB.toFixed(0)} MiB`);
    }
    test.diagnostic(JSON.stringify({ ...counts, tokens: counts.tokens.size }));
  });
});
