import { useState } from 'react';
import type { ReactElement } from 'react';
import { ask } from '../../api/ask.ts';
import { callText } from '../../api/call.ts';
import { assertUnchanged } from '../../api/conflict.ts';
import { checkedWrite } from '../../api/preconditions.ts';
import { readEtag } from '../../api/read-etag.ts';
import { Question } from '../../parts/question.tsx';
import { FormDialog } from './form-dialog.tsx';
import type { Field } from './form-field.tsx';
import { itemsOf, linesOf, segmentOf } from './form-values.ts';
import { ADMIN_PATHS } from './paths.ts';
import { PLUGIN_TYPES, labelOf, pinnedVersion, readPins } from './plugin-api.ts';
import type { Plugin } from './plugin-api.ts';

const NEW_PLUGIN = {
  type: 'secret',
  name: '',
  version: '',
  command: '',
  sha256: '',
  args: '',
  env: '',
  namespaces: '',
};

type PluginValues = Readonly<typeof NEW_PLUGIN>;

const FIELDS: readonly Field<PluginValues>[] = [
  { name: 'type', label: 'Type', choices: PLUGIN_TYPES },
  { name: 'name', label: 'Name', isRequired: true },
  { name: 'version', label: 'Version', hint: 'The semantic version of the plugin, such as v1.2.0.', isRequired: true },
  { name: 'command', label: 'Command', hint: 'A file in the plugin directory of every node.', isRequired: true },
  { name: 'sha256', label: 'SHA-256 checksum', hint: 'Of that file, in hex.', isRequired: true },
  { name: 'args', label: 'Arguments', hint: 'One on each line.', isMultiline: true },
  { name: 'env', label: 'Environment variables', hint: 'One NAME=value on each line.', isMultiline: true },
  { name: 'namespaces', label: 'Allowed namespaces', hint: 'Comma-separated; * for all. Empty: only the root.' },
];

export function RegisterPlugin({ close }: { readonly close: () => void }): ReactElement {
  const save = async (values: PluginValues): Promise<void> => {
    await ask('POST sys/plugins/catalog/{type}/{name}', {
      type: values.type,
      name: segmentOf('Name', values.name),
      version: values.version.trim(),
      command: values.command.trim(),
      sha256: values.sha256.trim(),
      args: linesOf(values.args),
      env: linesOf(values.env),
      allowed_namespaces: itemsOf(values.namespaces),
      create_only: true,
    });
  };
  return (
    <FormDialog
      title="Register a plugin"
      action="Register"
      fields={FIELDS}
      initial={NEW_PLUGIN}
      save={save}
      done={({ name, version }) => `Registered ${name} ${version}.`}
      close={close}
    />
  );
}

interface DialogProps {
  readonly plugin: Plugin;
  readonly close: () => void;
}

/** Pins a version, or unpins it if it is the pinned one. */
export function PinPlugin({
  plugin,
  pinned,
  close,
}: DialogProps & { readonly pinned: string | undefined }): ReactElement {
  const { type, name, version } = plugin;
  const isUnpin = pinned === version;
  const [known, setKnown] = useState(pinned);
  const act = async (): Promise<void> => {
    const check = async (): Promise<void> => {
      await readEtag(`sys/plugins/pins/${type}/${name}`);
      const current = pinnedVersion(await readPins(), plugin);
      setKnown(current);
      assertUnchanged({ 'the pin': known }, { 'the pin': current });
    };
    await checkedWrite(check, async () => {
      if (isUnpin) await ask('DELETE sys/plugins/pins/{type}/{name}', { type, name });
      else await ask('POST sys/plugins/pins/{type}/{name}', { type, name, version });
    });
  };
  const done = isUnpin ? `Unpinned ${name}.` : `Pinned ${labelOf(plugin)}. Reload it to apply the pin.`;
  const action = isUnpin ? 'Unpin' : 'Pin';
  return (
    <Question
      title={`${action} ${isUnpin ? name : labelOf(plugin)}?`}
      action={action}
      act={act}
      done={done}
      close={close}
    >
      <p>
        From its next start or reload, every mount of {name} runs {isUnpin ? 'its own configured version' : version}.
        The pinned version is now: {known ?? 'none'}.
      </p>
    </Question>
  );
}

export function ReloadPlugin({ plugin: { type, name }, close }: DialogProps): ReactElement {
  return (
    <Question
      title={`Reload ${name}?`}
      action="Reload"
      act={() => ask('POST sys/plugins/reload/{type}/{name}', { type, name })}
      done={({ warnings }) => (warnings?.length ? `The reload of ${name} has a warning.` : `Reloaded ${name}.`)}
      close={close}
    >
      <p>Its mounts restart on the active node, and requests to them wait meanwhile. Their stored data is kept.</p>
    </Question>
  );
}

export function DeregisterPlugin({ plugin, close }: DialogProps): ReactElement {
  const { type, name, version } = plugin;
  const remove = async (): Promise<void> => {
    // The OpenAPI document has no query parameters for this request, so `ask` cannot send the version.
    await callText('DELETE', `${ADMIN_PATHS.catalog}/${type}/${name}`, { query: { version } });
  };
  return (
    <Question
      title={`Deregister ${labelOf(plugin)}?`}
      action="Deregister"
      takesAway
      act={remove}
      done={`Deregistered ${labelOf(plugin)}.`}
      close={close}
    >
      <p>
        Mounts that run this version keep it, but no new mount can choose it. The file stays in the plugin directory.
      </p>
    </Question>
  );
}
