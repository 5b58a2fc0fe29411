/** A Prometheus that reads a cluster once a second, and judges rules as often. */
import { spawn, spawnSync } from 'node:child_process';
import { mkdtempSync, openSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { eventually, freePort } from '../harness/program.mjs';

export const isInstalled = !spawnSync('prometheus', ['--version']).error;

/**
 * @param {string[]} targets `host:port` of listeners that open their metrics to all
 * @param {object} rules as a rule file has them; JSON is YAML
 */
export async function startPrometheus(targets, rules) {
  const folder = mkdtempSync(join(tmpdir(), 'coffer-prometheus-'));
  const port = await freePort();
  writeFileSync(join(folder, 'rules.json'), JSON.stringify(rules));
  writeFileSync(
    join(folder, 'prometheus.json'),
    JSON.stringify({
      global: { scrape_interval: '1s', evaluation_interval: '1s' },
      rule_files: ['rules.json'],
      scrape_configs: [
        {
          job_name: 'vault',
          metrics_path: '/v1/sys/metrics',
          params: { format: ['prometheus'] },
          static_configs: [{ targets }],
        },
      ],
    }),
  );
  const log = openSync(join(folder, 'log'), 'w');
  const child = spawn(
    'prometheus',
    [
      `--config.file=${join(folder, 'prometheus.json')}`,
      `--storage.tsdb.path=${join(folder, 'data')}`,
      `--web.listen-address=127.0.0.1:${port}`,
    ],
    { stdio: ['ignore', log, log] },
  );
  const ended = new Promise((resolve) => child.once('exit', resolve));
  const ask = async (path) => {
    const answer = await (await fetch(`http://127.0.0.1:${port}/api/v1/${path}`)).json();
    if (answer.status !== 'success') throw new Error(answer.error);
    return answer.data;
  };
  const prometheus = {
    /** What an expression gives now: one entry for each series. */
    query: async (text) => (await ask(`query?${new URLSearchParams({ query: text })}`)).result,
    /** Names of the alerts that fire. */
    firing: async () =>
      (await ask('alerts')).alerts.filter(({ state }) => state === 'firing').map(({ labels }) => labels.alertname),
    async stop() {
      child.kill();
      await ended;
      rmSync(folder, { recursive: true, force: true });
    },
  };
  try {
    await eventually('Prometheus reads the server', async () => (await prometheus.query('up == 1')).length > 0);
  } catch (error) {
    error.message += `\n${readFileSync(join(folder, 'log'), 'utf8').slice(-1500)}`;
    await prometheus.stop();
    throw error;
  }
  return prometheus;
}
