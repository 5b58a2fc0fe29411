/** docs/reference/settings.md, from the declarations in `libs/base/config/src/settings`. */
import { STANZAS } from '../../../libs/base/config/src/settings/stanzas.ts';
import { GENERATED, code, page, table } from './markdown.mjs';

const INTRODUCTION = `Every stanza and setting of a server's configuration. [Configuration](configuration.md) explains
files, merging and templates; [the agent](../clients/agent.md) has its own settings. ${GENERATED}

A duration is a number of seconds or a string such as \`"90s"\` or \`"768h"\`. A list may also be a comma-separated
string.`;

const section = ({ name, help, settings, notInEffect }) => [
  `## ${name}`,
  help,
  table(
    ['Setting', 'Type', 'Default', 'Description'],
    Object.entries(settings).map(([setting, [type, text, value]]) => [code(setting), type, code(value), text]),
  ),
  notInEffect &&
    `Without effect, and [accepted with a warning unless they ask for a protection](configuration.md#ignored-settings): ${Object.keys(notInEffect).sort().map(code).join(', ')}.`,
];

export const settingsPage = () => page('# Server settings', INTRODUCTION, STANZAS.map(section));
