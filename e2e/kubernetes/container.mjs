/** A container of a pod: a real process in the pod's namespaces, started again when it ends, and its probes. */
import { spawn, spawnSync } from 'node:child_process';
import { closeSync, openSync, readFileSync } from 'node:fs';
import { request as httpRequest } from 'node:http';
import { request as httpsRequest } from 'node:https';
import { connect } from 'node:net';
import { setTimeout as delay } from 'node:timers/promises';
import { pause } from '../harness/program.mjs';
import { expand } from './pod-files.mjs';

const BACKOFF_SECONDS = 1;
const GRACE_SECONDS = 30;
/** The shortest timeout of a probe that kills: the tests of a run compete for the CPU. */
const KILLING_TIMEOUT_SECONDS_MIN = 5;

export class Container {
  restarts = 0;
  /** Names of the probes that have ended it, one for each time. @type {string[]} */
  killedBy = [];
  isStarted = false;
  isReady = false;
  /** Of the last run. @type {number | string | undefined} */
  exitCode;
  #child;
  #ended = Promise.resolve();
  #isWanted = true;

  /** @param {{spec: object, environment: object, runtime: import('./runtime.mjs').Runtime, address: string, logFile: string, secondMs: number}} parts */
  constructor(parts) {
    Object.assign(this, parts);
  }

  get name() {
    return this.spec.name;
  }

  get isRunning() {
    return this.#child !== undefined;
  }

  get log() {
    return readFileSync(this.logFile, 'utf8');
  }

  /** Runs it once. @returns {Promise<number | string>} its exit code or signal */
  start() {
    const { runtime, spec } = this;
    const { command = runtime.image.entrypoint, args = spec.command ? [] : runtime.image.command } = spec;
    const [program, ...rest] = runtime.startCommand(
      [...command, ...args].map((part) => expand(part, this.environment)),
    );
    const log = openSync(this.logFile, 'a');
    const child = spawn(program, rest, { stdio: ['ignore', log, log] });
    closeSync(log);
    this.#child = child;
    this.#ended = new Promise((resolve) => {
      child.once('error', (error) => resolve(String(error)));
      child.once('exit', (code, signal) => resolve(code ?? signal));
    }).then((exit) => {
      this.#child = undefined;
      this.isStarted = false;
      this.isReady = false;
      this.exitCode = exit;
      return exit;
    });
    return this.#ended;
  }

  /** Runs it again and again, as the pod's policy says, until `end`. @returns when it is not to run any more */
  async keepRunning(policy, changed) {
    for (;;) {
      const run = new AbortController();
      const ended = this.start().finally(() => run.abort());
      const probing = this.#probe(run.signal, changed);
      const exit = await ended;
      changed();
      await probing;
      if (!this.#isWanted || policy === 'Never' || (policy === 'OnFailure' && exit === 0)) break;
      await pause(BACKOFF_SECONDS * this.secondMs);
      if (!this.#isWanted) break;
      this.restarts++;
    }
    this.#isWanted = false;
  }

  /** Signals its main process. As PID 1, that ignores a signal for which it has no handler, except SIGKILL. */
  signal(signal) {
    const child = this.#child;
    if (!child) return;
    const pid = this.runtime.mainPid(child.pid);
    try {
      // Without one, it is starting or ending.
      if (pid === undefined) setTimeout(() => this.#child === child && this.signal(signal), 20);
      else process.kill(pid, signal);
    } catch (error) {
      if (error.code !== 'ESRCH') throw error;
    }
  }

  /** As the kubelet ends it: the hook, SIGTERM, and SIGKILL when the grace period is over. */
  async end(graceSeconds) {
    this.#isWanted = false;
    if (!this.#child) return;
    const killer = setTimeout(() => this.signal('SIGKILL'), graceSeconds * 1000);
    const hook = this.spec.lifecycle?.preStop;
    if (hook) await this.#handles(hook, graceSeconds);
    this.signal('SIGTERM');
    await this.#ended;
    clearTimeout(killer);
  }

  /** It is not to run again. */
  giveUp() {
    this.#isWanted = false;
  }

  /** @param {string[]} command @returns {string[]} the command line that runs it in this container */
  commandFor(command) {
    return this.runtime.execCommand(command, this.#child?.pid);
  }

  /** Runs a command beside it. @returns {{status: number, stdout: string, stderr: string}} */
  exec(command) {
    const [program, ...args] = this.commandFor(command);
    return spawnSync(program, args, { encoding: 'utf8', timeout: 60_000 });
  }

  // ---------------------------------------------------------------- probes

  /** Probes one run. Nothing of it is left to the next one. @param {AbortSignal} run */
  async #probe(run, changed) {
    const { startupProbe, livenessProbe, readinessProbe } = this.spec;
    if (startupProbe && !(await this.#hasStarted(startupProbe, run))) return;
    this.isStarted = true;
    changed();
    await Promise.all([this.#watchLife(livenessProbe, run), this.#watchReadiness(readinessProbe, run, changed)]);
  }

  /** What a probe finds, until the run is over or the container is told to end. */
  async *#findings(probe, run, timeoutSecondsMin = 1) {
    const { initialDelaySeconds = 0, periodSeconds = 10, timeoutSeconds = 1 } = probe;
    const goesOn = () => this.#isWanted && !run.aborted;
    for (let seconds = initialDelaySeconds; ; seconds = periodSeconds) {
      await rest(seconds * 1000, run);
      const isWell = goesOn() && (await this.#handles(probe, Math.max(timeoutSeconds, timeoutSecondsMin)));
      if (!goesOn()) return;
      yield isWell;
    }
  }

  async #hasStarted(probe, run) {
    let failures = 0;
    for await (const isWell of this.#findings(probe, run, KILLING_TIMEOUT_SECONDS_MIN)) {
      if (isWell) return true;
      if (++failures >= (probe.failureThreshold ?? 3)) return this.#killFor('startupProbe', run);
    }
    return false;
  }

  async #watchLife(probe, run) {
    if (!probe) return;
    let failures = 0;
    for await (const isWell of this.#findings(probe, run, KILLING_TIMEOUT_SECONDS_MIN)) {
      failures = isWell ? 0 : failures + 1;
      if (failures >= (probe.failureThreshold ?? 3)) return this.#killFor('livenessProbe', run);
    }
  }

  async #killFor(probe, run) {
    this.killedBy.push(probe);
    this.signal('SIGTERM');
    await rest(GRACE_SECONDS * 1000, run);
    if (!run.aborted) this.signal('SIGKILL');
  }

  async #watchReadiness(probe, run, changed) {
    const set = (isReady) => {
      if (this.isReady === isReady) return;
      this.isReady = isReady;
      changed();
    };
    if (!probe) return set(true);
    let failures = 0;
    for await (const isWell of this.#findings(probe, run)) {
      failures = isWell ? 0 : failures + 1;
      if (isWell || failures >= (probe.failureThreshold ?? 3)) set(isWell);
    }
  }

  /** Whether a probe or hook succeeds. */
  #handles({ exec, httpGet, tcpSocket, sleep }, timeoutSeconds) {
    const timeoutMs = timeoutSeconds * 1000;
    if (sleep) return pause(sleep.seconds * 1000).then(() => true);
    if (exec) return this.#succeeds(exec.command, timeoutMs);
    const port = this.#portOf((httpGet ?? tcpSocket).port);
    const host = (httpGet ?? tcpSocket).host ?? this.address;
    return httpGet ? answersHttp(httpGet, host, port, timeoutMs) : answersTcp(host, port, timeoutMs);
  }

  #portOf(port) {
    return typeof port === 'number' ? port : this.spec.ports.find(({ name }) => name === port).containerPort;
  }

  #succeeds(command, timeoutMs) {
    const [program, ...args] = this.commandFor(command);
    const child = spawn(program, args, { stdio: 'ignore' });
    const timer = setTimeout(() => child.kill('SIGKILL'), timeoutMs);
    return new Promise((resolve) => {
      child.once('error', () => resolve(false));
      child.once('exit', (code) => {
        clearTimeout(timer);
        resolve(code === 0);
      });
    });
  }
}

/** A pause that a signal cuts short. */
async function rest(ms, signal) {
  try {
    await delay(ms, undefined, { signal });
  } catch (error) {
    if (!signal.aborted) throw error;
  }
}

function answersHttp({ path = '/', scheme = 'HTTP', httpHeaders = [] }, host, port, timeout) {
  const headers = Object.fromEntries(httpHeaders.map(({ name, value }) => [name, value]));
  const ask = scheme === 'HTTPS' ? httpsRequest : httpRequest;
  return new Promise((resolve) => {
    const sent = ask({ host, port, path, headers, timeout, agent: false, rejectUnauthorized: false }, (answer) => {
      answer.resume();
      resolve(answer.statusCode >= 200 && answer.statusCode < 400);
    });
    sent.on('timeout', () => sent.destroy(new Error('no answer in time')));
    sent.on('error', () => resolve(false));
    sent.end();
  });
}

function answersTcp(host, port, timeout) {
  return new Promise((resolve) => {
    const socket = connect({ host, port, timeout });
    const end = (outcome) => () => {
      socket.destroy();
      resolve(outcome);
    };
    socket.once('connect', end(true)).once('error', end(false)).once('timeout', end(false));
  });
}
