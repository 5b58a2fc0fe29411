import { defineCorePath } from '@coffer/core-define-part';
import { field } from '@coffer/sdk';
import type { Fields, Handler } from '@coffer/sdk';

/** Paths with all traits that stages look at, for the two mounts of `world`. @param run answers all of them */
export function worldPaths(run: Handler<unknown, Fields>) {
  const login = defineCorePath('login/:name', {
    fields: { name: field.name('Name.'), password: field.string('Password.', { secret: true }) },
    help: { synopsis: 'Logs in.' },
    unauthenticated: true,
    login: true,
    update: { summary: 'Log in', onlyStores: true, handler: run },
  });
  const item = defineCorePath('item/:name', {
    fields: {
      name: field.name('Name.'),
      value: field.string('Value.'),
      new_field: field.string('Newer.', { sinceFormat: 9 }),
      count: field.int('Count.'),
      hidden: field.string('Hidden.', { secret: true }),
    },
    help: { synopsis: 'An item.', description: 'Holds a value.' },
    read: { summary: 'Read', handler: run },
    update: { summary: 'Write', handler: run },
    patch: { summary: 'Change', onlyStores: true, handler: run },
    delete: { summary: 'Delete', handler: run },
  });
  const root = defineCorePath('root', {
    fields: {},
    help: { synopsis: 'Needs sudo.' },
    sudo: true,
    read: { summary: 'Read', handler: run },
  });
  const creds = defineCorePath('creds', {
    fields: {},
    help: { synopsis: 'Makes a user.' },
    read: { summary: 'Make a user', runs: 'active', handler: run },
  });
  const shares = defineCorePath('shares', {
    fields: {},
    help: { synopsis: 'Its answer must not be lost.' },
    answerDespiteAuditFailure: true,
    update: { summary: 'Write', handler: run },
  });
  const figures = defineCorePath('figures', {
    fields: {},
    help: { synopsis: 'Helps to see what is wrong.' },
    serveDespiteAuditFailure: true,
    read: { summary: 'Read', runs: 'local', handler: run },
    update: { summary: 'Change', runs: 'local', handler: run },
  });
  const health = defineCorePath('health', {
    fields: {},
    help: { synopsis: 'Health.' },
    unauthenticated: true,
    whileSealed: true,
    read: { summary: 'Health', runs: 'local', handler: run },
  });
  const opened = defineCorePath('opened', {
    fields: {},
    help: { synopsis: 'Some listeners serve it without a token.' },
    sudo: true,
    enabledByListener: 'unauthenticated-rekey',
    read: { summary: 'Read', handler: run },
  });
  const rest = defineCorePath('rest', {
    fields: {},
    help: { synopsis: 'Seals.' },
    noopWhileSealed: true,
    update: { summary: 'Seal', handler: run },
  });
  return { kv: [item, root, creds, login, opened, shares, figures], sys: [health, rest, item] };
}
