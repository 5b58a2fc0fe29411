import { tidyWarnings } from '@coffer/kernel';
import { definePath, field, returns, samePaths } from '@coffer/sdk';
import type { Response } from '@coffer/sdk';
import type { AwsMount } from './aws-mount.ts';
import { tidiedInstances, tidiedTags, tidy } from './tidy.ts';
import type { Tidied } from './tidy.ts';

/** Each list has a current name and an older one. */
const namesOf = (name: string): readonly string[] =>
  name.startsWith('identity-')
    ? ['identity-accesslist', 'identity-whitelist']
    : ['roletag-denylist', 'roletag-blacklist'];

/** How long after its end a record is kept if who asks does not say. */
const ASKED_SECONDS = 3 * 24 * 60 * 60;

const configAt = (name: string, { config, defaultSeconds }: Tidied) =>
  definePath(`config/tidy/${name}`, {
    fields: {
      safety_buffer: field.duration('How long entries are kept after they expire.'),
      disable_periodic_tidy: field.bool('Disables the periodic tidy.'),
    },
    help: { synopsis: 'Configures the periodic tidy of expired entries.' },
    otherPaths: samePaths(...namesOf(name).map((one) => `config/tidy/${one}`)),
    exists: async (_: AwsMount, _fields, { view }) => (await config.get(view)) !== undefined,
    read: {
      summary: 'Read the configuration',
      handler: async (_: AwsMount, _fields, { view }): Promise<Response | undefined> => {
        const found = await config.get(view);
        return found && { data: { safety_buffer: found.bufferSeconds, disable_periodic_tidy: found.onlyAsked } };
      },
    },
    update: {
      summary: 'Update the configuration; omitted fields keep their values',
      response: returns.empty,
      handler: async (_: AwsMount, sent, { view }): Promise<undefined> => {
        const before = await config.get(view);
        config.put(view, {
          bufferSeconds: sent.safety_buffer ?? before?.bufferSeconds ?? defaultSeconds,
          onlyAsked: sent.disable_periodic_tidy ?? before?.onlyAsked ?? false,
        });
      },
    },
    delete: {
      summary: 'Reset the tidy configuration to its defaults',
      response: returns.empty,
      handler: (_: AwsMount, _fields, { view }): undefined => {
        config.delete(view);
      },
    },
  });

const tidyAt = (name: string, tidied: Tidied) =>
  definePath(`tidy/${name}`, {
    fields: {
      safety_buffer: field.duration('How long entries are kept after they expire.', { default: ASKED_SECONDS }),
    },
    help: { synopsis: 'Deletes expired entries.' },
    otherPaths: samePaths(...namesOf(name).map((one) => `tidy/${one}`)),
    update: {
      summary: 'Start a tidy',
      handler: ({ mount }: AwsMount, { safety_buffer: seconds }): Response => {
        tidy(mount, tidied, seconds).catch((error: unknown) =>
          mount.log.warn(`tidy of ${name} stopped before it finished`, { error }),
        );
        return {
          status: 202,
          mountType: '',
          warnings: [
            'Tidy operation successfully started. Any information from the operation will be printed to the server logs.',
            ...tidyWarnings(mount.clock, 'confirmedMs'),
          ],
        };
      },
    },
  });

/** Each under its present name, and under the one that it had before Vault 1.7. */
export const tidyPaths = (
  [
    ['identity-accesslist', tidiedInstances],
    ['identity-whitelist', tidiedInstances],
    ['roletag-denylist', tidiedTags],
    ['roletag-blacklist', tidiedTags],
  ] as const
).flatMap(([name, tidied]) => [configAt(name, tidied), tidyAt(name, tidied)]);
