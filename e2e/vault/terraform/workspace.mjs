/** Runs Terraform in a working directory, with the provider from the local mirror. */
import { execFile } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { delimiter, dirname, join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { environment, providerMirror, terraform } from '../programs.mjs';

/** `null`, `""`, `[]` and `{}` all say "not set", and Terraform plans nothing between them. */
const isUnset = (value) =>
  value === null || value === undefined || value === '' || JSON.stringify(value).match(/^(\[\]|\{\})$/);

/** The paths of the attributes that a planned change alters. */
function alteredAttributes(before, after, path = []) {
  if (isDeepStrictEqual(before, after) || (isUnset(before) && isUnset(after))) return [];
  const isBlock = (value) =>
    typeof value === 'object' && value !== null && !(Array.isArray(value) && typeof value[0] !== 'object');
  if (!isBlock(before) || !isBlock(after)) return [{ attribute: path.join('.'), before, after }];
  const names = new Set([...Object.keys(before), ...Object.keys(after)]);
  return [...names].flatMap((name) => alteredAttributes(before[name], after[name], [...path, name]));
}

export class Workspace {
  #environment;

  /**
   * @param {string} directory holds the configuration
   * @param {{url: string, token: string}} server
   */
  constructor(directory, { url, token }) {
    this.directory = directory;
    const settings = join(directory, 'terraformrc');
    writeFileSync(settings, `provider_installation {\n  filesystem_mirror {\n    path = "${providerMirror}"\n  }\n}\n`);
    const own = Object.entries(environment()).filter(([name]) => !/^(TF|AWS)_(?!EC2_METADATA)/.test(name));
    const more = { HOME: directory, TF_CLI_CONFIG_FILE: settings, TF_INPUT: '0', VAULT_ADDR: url, VAULT_TOKEN: token };
    // Terraform allocates much and keeps little: fewer garbage collections save CPU time.
    this.#environment = { ...Object.fromEntries(own), ...more, GOGC: '400' };
  }

  /** @returns {Promise<string>} standard output @throws Error with Terraform's diagnostics */
  run(command, ...args) {
    return this.#execute(terraform, [...command.split(' '), '-no-color', ...args], this.#environment);
  }

  /** Runs a script with `terraform` and the programs of another directory in the PATH. */
  shell(script, programs) {
    const PATH = [programs, dirname(terraform), process.env.PATH].join(delimiter);
    return this.#execute('bash', ['--norc', '-ec', script], { ...this.#environment, PATH });
  }

  #execute(program, args, env) {
    return new Promise((resolve, reject) => {
      // The error of `execFile` has the diagnostics in its message.
      // At equal priority, its threads starve the servers on a busy machine until the leader changes.
      execFile('nice', [program, ...args], { cwd: this.directory, env, maxBuffer: 1 << 28 }, (error, stdout) =>
        error ? reject(error) : resolve(stdout),
      );
    });
  }

  apply() {
    return this.run('apply', '-auto-approve');
  }

  destroy() {
    return this.run('destroy', '-auto-approve');
  }

  /** Sets the input variables for all later runs. */
  setVariables(variables) {
    writeFileSync(join(this.directory, 'terraform.tfvars.json'), JSON.stringify(variables));
  }

  /** @returns {Promise<{address: string, action: string, altered: object[]}[]>} what a plan would do to resources */
  async plan() {
    if ((await this.run('plan', '-out=plan')).includes('\nNo changes.')) return [];
    const { resource_changes: changes } = JSON.parse(await this.run('show', '-json', 'plan'));
    return changes
      .filter(({ mode, change }) => mode === 'managed' && change.actions[0] !== 'no-op')
      .map(({ address, change: { actions, before, after } }) => ({
        address,
        action: actions.join('+'),
        altered: before && after ? alteredAttributes(before, after) : [],
      }));
  }

  get state() {
    return JSON.parse(readFileSync(join(this.directory, 'terraform.tfstate'), 'utf8'));
  }

  set state(state) {
    writeFileSync(join(this.directory, 'terraform.tfstate'), JSON.stringify(state));
  }

  /** The attributes of a resource or data source without `for_each`, by an address such as `data.vault_x.name`. */
  attributes(address) {
    const found = this.state.resources.find(
      ({ mode, type, name }) => `${mode === 'data' ? 'data.' : ''}${type}.${name}` === address,
    );
    if (!found) throw new Error(`${address} is not in the state`);
    return found.instances[0].attributes;
  }
}
