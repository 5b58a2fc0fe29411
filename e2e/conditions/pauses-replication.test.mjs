/** The pauses that disaster recovery replication causes. */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { after, before } from 'node:test';
import { definePath, defineTask } from '../../libs/sdk/sdk/dist/index.js';
import { eventually } from '../harness/program.mjs';
import { DR, Site, caughtUp, link } from '../harness/sites.mjs';
import { conditionTest, restartAll } from './condition-test.mjs';

/** Built-in engines rotate at most hourly, or need another server. */
const done = new Set();
const tasks = ['rotation', 'scheduled'].map((work) => defineTask(work, { work, run: () => void done.add(work) }));
const help = { synopsis: 'Schedules a task.', description: '' };
const type = {
  help,
  create: (mount) => mount,
  taskTypes: tasks,
  paths: tasks.map((task) => {
    const handler = async (mount, _, { view, nowMs }) => void (await task.at(mount, view, 'x', nowMs));
    return definePath(task.kind, { fields: {}, help, effect: 'ordinary', update: { summary: task.kind, handler } });
  }),
};
const only = (value) => (_, name) => (name === 'probe' ? value : undefined);
const plugins = { info: only({ kind: 'secret', names: ['probe'] }), engine: only(type), list: () => [] };

let a, b;
before(async () => {
  [a, b] = await Promise.all([0, 1].map(() => Site.start({ nodes: 2, runtime: () => ({ plugins }) })));
  await a.must('POST', 'sys/mounts/probe', { type: 'probe' });
  await link(a, b, 'b');
});
after(() => Promise.all([a.stop(), b.stop()]));

/** A scenario in which a task waits until the remedy. */
async function waitingTask(site, kind, remedy) {
  done.clear();
  await eventually('the task is scheduled', () => site.must('POST', `probe/${kind}`).then(() => true));
  const repair = async () => {
    assert.equal(done.has(kind), false);
    await remedy?.();
  };
  return { cluster: site.cluster, repair, verify: () => eventually('the task runs', () => done.has(kind)) };
}

conditionTest('primary-unconfirmed', 'it restarted without its secondary', async () => {
  await b.kill();
  await restartAll(a.cluster);
  return waitingTask(a, 'scheduled');
});

conditionTest('primary-unconfirmed', 'it serves no clients', async () => {
  await a.must('POST', `${DR}/config`, { require_confirmation: 'startup' });
  await restartAll(a.cluster);
  const repair = () => a.refuses('GET', 'sys/mounts', undefined, 503, /condition: primary-unconfirmed/);
  return { cluster: a.cluster, repair, verify: () => a.must('GET', 'sys/mounts') };
});

conditionTest('primary-unconfirmed', 'nobody can log in', async () => {
  await restartAll(a.cluster);
  const repair = ({ remedy }) => {
    assert.match(remedy, /the file dr-resume/);
    for (const node of a.nodes) writeFileSync(`${node.folder}/dr-resume`, '');
  };
  return { cluster: a.cluster, token: '', repair, verify: () => a.must('GET', 'sys/mounts') };
});

conditionTest('rotation-postponed', 'the secondary is down', async () => {
  await a.must('POST', `${DR}/config`, { require_confirmation: 'never' });
  return waitingTask(a, 'rotation', () => b.restart());
});

conditionTest('dr-drill', 'the primary is lost during a drill', async () => {
  await caughtUp(a, b);
  await b.must('POST', `${DR}/secondary/disable`);
  return waitingTask(b, 'scheduled', () => a.kill());
});
