/** One bash for the commands of a section: what one command sets, exports or writes is there for the next. */
import { spawn, spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as wait } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';

/** Guards against a hang. A command may be a script that starts the program many times, with a small share of one core. */
const SECONDS = 300;
const TERMINAL = fileURLToPath(new URL('services/terminal.py', import.meta.url));
export const quote = (text) => `'${text.replaceAll("'", "'\\''")}'`;

const childrenOf = (pid) =>
  spawnSync('ps', ['-o', 'pid=', '--ppid', String(pid)], { encoding: 'utf8' })
    .stdout.split(/\s+/)
    .filter(Boolean)
    .flatMap((child) => [...childrenOf(child), Number(child)]);

function signal(pids, name) {
  for (const pid of pids) {
    try {
      process.kill(pid, name);
    } catch {
      // it has ended in the meantime
    }
  }
}

export class Shell {
  #count = 0;
  #waiting;
  #background = [];
  #last;

  constructor(folder, env, cwd) {
    this.folder = folder;
    mkdirSync(folder, { recursive: true });
    mkdirSync(cwd, { recursive: true });
    this.bash = spawn('bash', ['--norc', '--noprofile'], { env, cwd, stdio: ['pipe', 'ignore', 'ignore', 'pipe'] });
    this.bash.stdio[3].on('data', (data) => this.#waiting?.(Number(String(data))));
    this.bash.on('exit', () => this.#waiting?.(undefined));
  }

  /**
   * @param {string} text the command, as it is
   * @param {{background?: boolean, terminal?: {prompt: string, answer: string}, seconds?: number}} how
   * @returns {Promise<{code: number|undefined, stdout: string, stderr: string}>} code is undefined where it took too long
   */
  async run(text, { background = false, terminal, seconds = SECONDS } = {}) {
    const at = (ending) => join(this.folder, `${this.#count}.${ending}`);
    this.#count++;
    writeFileSync(at('sh'), `${text}\n`);
    const files = `</dev/null >${quote(at('out'))} 2>${quote(at('err'))} 3>&-`;
    const typed =
      terminal &&
      `python3 ${quote(TERMINAL)} ${quote(terminal.prompt)} ${quote(terminal.answer)} bash ${quote(at('sh'))}`;
    const line = `${typed ?? `. ${quote(at('sh'))}`} ${files}${background ? ' &' : ''}`;
    const ended = new Promise((resolve) => (this.#waiting = resolve));
    this.bash.stdin.write(`set +e\n${line}\necho ${background ? '$!' : '$?'} >&3\n`);
    let late = false;
    const timer = setTimeout(() => {
      late = true;
      signal(
        childrenOf(this.bash.pid).filter((pid) => !this.#background.includes(pid)),
        'SIGKILL',
      );
    }, 1000 * seconds);
    let code = await ended;
    clearTimeout(timer);
    if (background) {
      this.#background = [code, ...childrenOf(code)];
      this.#last = code;
      code = 0;
    }
    const read = (ending) => (existsSync(at(ending)) ? readFileSync(at(ending), 'utf8') : '');
    return { code: late ? undefined : code, stdout: read('out'), stderr: read('err') };
  }

  /** What the command that was last started in the background said before it ended; undefined while it runs. */
  backgroundEnd() {
    if (existsSync(`/proc/${this.#last}/exe`)) return undefined;
    return readFileSync(join(this.folder, `${this.#count}.err`), 'utf8')
      .trim()
      .split('\n')
      .at(-1);
  }

  /** Ends the command that was last started in the background, and waits for it. */
  async stopBackground() {
    const pids = [...childrenOf(this.#last), this.#last];
    signal(pids, 'SIGTERM');
    for (let i = 0; i < 100 && pids.some((pid) => existsSync(`/proc/${pid}/exe`)); i++) await wait(100);
    signal(pids, 'SIGKILL');
    this.#background = [];
  }

  end() {
    signal([...childrenOf(this.bash.pid), this.bash.pid], 'SIGKILL');
  }
}
