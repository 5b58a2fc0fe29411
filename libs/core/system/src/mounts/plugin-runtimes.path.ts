import { defineCorePath } from '@coffer/core-define-part';
import { ROOT_NAMESPACE, RequestError, badRequest, collection, field, returns } from '@coffer/sdk';
import type { OperationDeclaration, PathDeclaration, Response } from '@coffer/sdk';

/** How the containers of external plugins are to run. */
interface PluginRuntime {
  readonly ociRuntime: string;
  readonly cgroupParent: string;
  readonly cpuNanos: number;
  readonly memoryBytes: number;
  readonly rootless: boolean;
}

/** The only type of runtime. */
const CONTAINER = 'container';
const runtimes = collection<PluginRuntime>(`plugin-runtimes/${CONTAINER}/`);

const runtimeData = (name: string, runtime: PluginRuntime): Record<string, unknown> => ({
  name,
  type: CONTAINER,
  oci_runtime: runtime.ociRuntime,
  cgroup_parent: runtime.cgroupParent,
  cpu_nanos: runtime.cpuNanos,
  memory_bytes: runtime.memoryBytes,
  rootless: runtime.rootless,
});

/** @throws RequestError `unsupported-path` */
function checkType(type: string): void {
  if (type !== CONTAINER) throw new RequestError('unsupported-path');
}

const listFields = { type: field.string(`Only runtimes of this type: "${CONTAINER}".`, { default: '' }) };

const listAll: OperationDeclaration<unknown, typeof listFields> = {
  summary: 'List runtimes',
  handler: async (_: unknown, { type }, { view, request }): Promise<Response> => {
    if (type !== '' && type !== CONTAINER) throw badRequest(`"${type}" is not a supported plugin runtime type`);
    // Runtimes belong to the root namespace, and a tenant's policy does not grant reading them.
    if (request.namespace.id !== ROOT_NAMESPACE.id) return { data: { runtimes: [] } };
    const found = [];
    for (const name of await runtimes.list(view)) {
      const runtime = await runtimes.get(view, name);
      if (runtime) found.push(runtimeData(name, runtime));
    }
    return { data: { runtimes: found } };
  },
};

const runtimePath = defineCorePath('plugins/runtimes/catalog/:type/:name', {
  fields: {
    type: field.name(`"${CONTAINER}".`),
    name: field.name('The name of the runtime.'),
    oci_runtime: field.string('The OCI runtime, such as "runsc".', { default: '' }),
    cgroup_parent: field.string('The parent cgroup of each container.', { default: '' }),
    cpu_nanos: field.int('CPU limit of each container, in billionths of a core; 0 for none.', { default: 0 }),
    memory_bytes: field.int('Memory limit of each container; 0 for none.', { default: 0 }),
    rootless: field.bool('Whether the runtime runs as an unprivileged user.', { default: false }),
  },
  help: {
    synopsis: 'A runtime for containerized plugins.',
    description: 'Runtimes are stored, but no plugin can use one: plugins run as processes, not in containers.',
  },
  sudo: true,
  rootNamespaceOnly: true,
  read: {
    summary: 'Read a runtime',
    handler: async (_: unknown, { type, name }, { view }): Promise<Response | undefined> => {
      checkType(type);
      const runtime = await runtimes.get(view, name);
      return runtime && { data: runtimeData(name, runtime) };
    },
  },
  update: {
    summary: 'Register or replace a runtime',
    response: returns.empty,
    handler: (_: unknown, fields, { view }): undefined => {
      checkType(fields.type);
      for (const limit of ['cpu_nanos', 'memory_bytes'] as const)
        if (fields[limit] < 0) throw badRequest(`${limit} cannot be negative`);
      runtimes.put(view, fields.name, {
        ociRuntime: fields.oci_runtime,
        cgroupParent: fields.cgroup_parent,
        cpuNanos: fields.cpu_nanos,
        memoryBytes: fields.memory_bytes,
        rootless: fields.rootless,
      });
    },
  },
  delete: {
    summary: 'Deregister a runtime',
    response: returns.empty,
    handler: (_: unknown, { type, name }, { view }): undefined => {
      checkType(type);
      runtimes.delete(view, name);
    },
  },
});

/** `sys/plugins/runtimes/catalog…`. */
export const pluginRuntimePaths: readonly PathDeclaration<unknown>[] = [
  defineCorePath('plugins/runtimes/catalog', {
    fields: listFields,
    help: { synopsis: 'Lists the runtimes for containerized plugins.' },
    sudo: ['list'],
    rootNamespaceOnly: false,
    read: listAll,
    list: listAll,
  }),
  runtimePath,
];
