/** Preloaded into profiled processes. With `BENCH_PROFILE_FOLDER`, it writes the main thread's CPU profile there. */
const { writeFileSync } = require('node:fs');
const { Session } = require('node:inspector');
const { join } = require('node:path');
const { isMainThread } = require('node:worker_threads');

/** The profiler samples with SIGPROF. The server and the agent listen to that signal, which would displace it. */
function reserveProfilingSignal() {
  const { on } = process;
  process.on = (event, listener) => (event === 'SIGPROF' ? process : on.call(process, event, listener));
}

/** Node's `--cpu-prof` would write nothing for `coffer run`, which replaces its process. */
function profileUntilEnd(folder) {
  const session = new Session();
  session.connect();
  session.post('Profiler.enable');
  session.post('Profiler.start');
  const save = () =>
    session.post('Profiler.stop', (error, result) => {
      if (error) throw error;
      writeFileSync(join(folder, `${process.pid}.cpuprofile`), JSON.stringify(result.profile));
    });
  process.on('exit', save);
  const { execve } = process;
  process.execve = (...args) => {
    save();
    execve(...args);
  };
}

if (isMainThread) {
  reserveProfilingSignal();
  if (process.env.BENCH_PROFILE_FOLDER) profileUntilEnd(process.env.BENCH_PROFILE_FOLDER);
}
