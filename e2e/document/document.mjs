#!/usr/bin/env node
/**
 * Tries every command and file of the document with a program that has Vault's command line.
 *
 *   node document.mjs list
 *   node document.mjs run [--program PATH] [--only PATTERN] [--json FILE]
 *   node document.mjs check       runs all, and fails where the results are not those of not-yet.json
 *
 * README.md describes the options. The exit code is 1 where something failed.
 */
import { existsSync, readFileSync, readdirSync, statSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { spawnSync } from 'node:child_process';
import { coffer, root } from '../harness/program.mjs';
import { expectations } from './expectations.mjs';
import { judge } from './judge.mjs';
import { parseDocument } from './parse.mjs';
import { isPossible, runInSandboxes } from './sandboxes.mjs';

const OPTIONS = ['program', 'only', 'json', 'document', 'setting'];

/** The tutorial is not ours. `COFFER_TUTORIAL` names its file, or the directory that has it. @returns undefined where it is absent */
function tutorialFile() {
  const path = process.env.COFFER_TUTORIAL ?? '';
  if (!existsSync(path)) return undefined;
  if (!statSync(path).isDirectory()) return path;
  const name = readdirSync(path).find((each) => each.endsWith('.txt'));
  return name && join(path, name);
}

function refuse(reason) {
  console.error(`the tutorial ${reason}`);
  process.exitCode = 2;
}

function readArguments([command, ...rest]) {
  const options = {
    command,
    program: coffer,
    document: tutorialFile(),
  };
  for (let i = 0; i < rest.length; i += 2) {
    const name = rest[i].replace(/^--/, '');
    if (!OPTIONS.includes(name) || rest[i + 1] === undefined) usage();
    options[name] = rest[i + 1];
  }
  if (!['list', 'run', 'check'].includes(command) || (command === 'check' && options.only)) usage();
  return options;
}

function usage() {
  console.error(
    'usage: document.mjs list | check | run [--program PATH] [--only PATTERN] [--json FILE] [--document FILE] [--setting HCL]',
  );
  process.exit(2);
}

function list(sections) {
  for (const section of sections) {
    section.items.forEach((item, index) => {
      const row = expectations[section.id]?.items[index];
      console.log(`\n${item.id}  (line ${item.line}, ${item.kind})\n${item.text.trimEnd().replace(/^/gm, '    ')}`);
      if (row?.shell) console.log('  = the shell alone: run, not counted');
      for (const part of row?.parts ?? [row ?? {}]) {
        if (part.expect) console.log(`  = ${part.part ? `${part.part}: ` : ''}${part.expect}`);
        if (part.lacks) console.log(`  = ${part.part ? `${part.part}: ` : ''}not run: needs ${part.lacks}`);
        if (part.vault && part !== row) console.log(`    Vault: ${part.vault}`);
      }
      for (const [text, , reason] of row?.replace ?? []) console.log(`  ~ ${text.trim()} is replaced: ${reason}`);
      if (row?.vault) console.log(`  ! Vault: ${row.vault}`);
    });
    const { script } = expectations[section.id] ?? {};
    if (script) console.log(`\n${section.id}#script  (${script.name} as a whole)\n  = ${script.expect}`);
  }
}

const count = (results, state) => results.filter((result) => result.state === state).length;
const counts = (results) => ({
  passed: count(results, 'ok'),
  failed: count(results, 'FAIL'),
  skipped: count(results, 'not run'),
});

/** @returns {Promise<object[]>} a result for each item, in the document's order */
async function run(options, sections) {
  const program = options.program.includes('/')
    ? resolve(options.program)
    : spawnSync('which', [options.program], { encoding: 'utf8' }).stdout.trim();
  if (!existsSync(program)) throw new Error(`there is no program ${options.program}`);
  const task = { program, only: options.only, setting: options.setting, document: resolve(options.document) };
  const results = await runInSandboxes(sections, task);
  const table = Object.fromEntries(
    sections
      .map(({ id }) => [id, results.filter(({ section }) => section === id)])
      .filter(([, own]) => own.length > 0)
      .map(([id, own]) => [id, counts(own)]),
  );
  const width = Math.max(...Object.keys(table).map((id) => id.length));
  console.log(`\n${'section'.padEnd(width)}  passed  failed  skipped`);
  for (const [id, { passed, failed, skipped }] of Object.entries(table))
    console.log(
      `${id.padEnd(width)}  ${String(passed).padStart(6)}  ${String(failed).padStart(6)}  ${String(skipped).padStart(7)}`,
    );
  if (options.json)
    writeFileSync(
      options.json,
      `${JSON.stringify({ program, counts: counts(results), sections: table, results }, null, 1)}\n`,
    );
  return results;
}

const options = readArguments(process.argv.slice(2));
const sections = options.document && parseDocument(readFileSync(options.document, 'utf8'));
if (!sections) refuse('was not found: set COFFER_TUTORIAL, or pass --document');
else if (options.command === 'list') list(sections);
else if (isPossible()) {
  const results = await run(options, sections);
  if (options.command === 'check') process.exitCode = judge(results) ? 0 : 1;
  else {
    const { passed, failed, skipped } = counts(results);
    console.log(`\n${passed} passed, ${failed} failed, ${skipped} skipped`);
    process.exitCode = failed > 0 ? 1 : 0;
  }
} else refuse('needs root on a Linux with unshare, ip and overlayfs, for a sandbox with its own ports and paths');
