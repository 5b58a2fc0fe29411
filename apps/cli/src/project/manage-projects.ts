import { formatDuration, parseDurationSeconds, visibleLine } from '@coffer/kernel';
import {
  ProjectError,
  environmentPath,
  listProjects,
  planDeletion,
  planProject,
  readProject,
  sharedPathText,
  showProject,
} from '@coffer/projects';
import type { PathGrant, Project, ProjectOptions, SendRequest } from '@coffer/projects';
import type { CommandContext } from '../command.ts';
import { confirm } from '../commands/operator/import-confirm.ts';
import { UsageError } from '../flags.ts';
import { titledTable } from '../output/table.ts';
import { connectionJson, connectionTable } from './manage-connections.ts';
import { printWarnings, runPlan, stepJson } from './project-requests.ts';

const projectJson = (project: Project): object => ({
  name: project.name,
  mount: project.mount,
  emergency_mfa: project.emergencyMfa,
  environments: project.environments.map(({ name, isProtected, credentials, shared, onCallSeconds }) => ({
    name,
    path: environmentPath(project, name),
    protected: isProtected,
    credentials,
    shared: shared?.length ? shared.map(sharedPathText) : undefined,
    on_call_ttl: onCallSeconds || undefined,
  })),
});

const grantsOf = (pairs: readonly string[]): readonly PathGrant[] =>
  pairs.map((pair) => ({ environment: pair.slice(0, pair.indexOf('=')), path: pair.slice(pair.indexOf('=') + 1) }));

/** @throws UsageError */
const onCallOf = (pairs: readonly string[]): NonNullable<ProjectOptions['onCall']> =>
  grantsOf(pairs).map(({ environment, path: duration }) => {
    const seconds = parseDurationSeconds(duration);
    if (seconds === undefined)
      throw new UsageError(`-on-call: ${JSON.stringify(duration)} is not a duration, such as 1h`);
    return { environment, seconds };
  });

const emergencyLine = (method: string): string => `Emergency access needs no approver, but the MFA method ${method}.`;

export async function create(context: CommandContext, send: SendRequest, name: string): Promise<void> {
  const { flags, print, program } = context;
  const plan = await planProject(send, {
    name,
    mount: flags.text('mount'),
    environments: flags.has('environments') ? flags.commaTexts('environments') : undefined,
    protect: flags.commaTexts('protect'),
    unprotect: flags.commaTexts('unprotect'),
    credentials: grantsOf(flags.texts('credentials')),
    removeCredentials: grantsOf(flags.texts('remove-credentials')),
    shared: grantsOf(flags.texts('shared')),
    removeShared: grantsOf(flags.texts('remove-shared')),
    onCall: onCallOf(flags.texts('on-call')),
    removeOnCall: flags.commaTexts('remove-on-call'),
    emergencyMfa: flags.text('emergency-mfa'),
    force: flags.bool('force'),
  });
  const steps = await runPlan(context, send, plan);
  const isDryRun = flags.bool('dry-run');
  const report = isDryRun ? undefined : await showProject(send, name);
  const warnings = [...new Set([...plan.warnings, ...(report?.warnings ?? [])])];
  const result = { dry_run: isDryRun, changes: steps.map(stepJson), warnings, unknown: report?.unknown ?? [] };
  if (print.value({ ...projectJson(report?.project ?? plan.project), ...result }) || !report) return;
  printWarnings(context, [
    ...warnings.slice(plan.warnings.length),
    ...report.unknown.map((text) => `Could not check ${text}.`),
  ]);
  if (steps.length === 0) return print.line(`The project ${name} exists. Nothing was changed.`);
  print.line(`Success! Wrote the project ${name}.`);
  const { emergencyMfa } = report.project;
  if (emergencyMfa && flags.has('on-call')) print.line(emergencyLine(emergencyMfa));
  print.line(`  Add a member:        ${program} project add -role=developer ${name} userpass/NAME`);
  print.line(`  Write .coffer.json:  ${program} project init ${name}`);
}

export async function list(context: CommandContext, send: SendRequest): Promise<void> {
  const { print, program } = context;
  const projects = await listProjects(send, (warning) => print.error(`Warning: ${visibleLine(warning)}`));
  if (print.value(projects.map(projectJson))) return;
  if (projects.length === 0)
    return print.line(`No projects that you can see. Create one: ${program} project create NAME`);
  const rows = projects.map(({ name, mount, environments }) => [
    name,
    mount + name,
    environments.map((each) => each.name + (each.isProtected ? ' (protected)' : '')).join(', '),
  ]);
  print.line(titledTable(['Name', 'Path', 'Environments'], rows));
}

export async function show(context: CommandContext, send: SendRequest, name: string): Promise<void> {
  const { print } = context;
  const { project, members, connections, ...report } = await showProject(send, name);
  if (
    print.value({
      ...projectJson(project),
      members: members ?? null,
      connections: connections.map(connectionJson),
      ...report,
    })
  )
    return;
  const environments = project.environments.map((each) => [
    each.name,
    environmentPath(project, each.name),
    String(each.isProtected),
    each.credentials?.join(', ') || '-',
    each.shared?.map(sharedPathText).join(', ') || '-',
    each.onCallSeconds ? formatDuration(each.onCallSeconds) : '-',
  ]);
  print.line(titledTable(['Environment', 'Path', 'Protected', 'Credentials', 'Shared', 'On call'], environments));
  if (project.emergencyMfa) print.line(`\n${emergencyLine(project.emergencyMfa)}`);
  const rows = members?.map((member) => [visibleLine(member.name), member.role]);
  if (rows) print.line(`\n${rows.length > 0 ? titledTable(['Member', 'Role'], rows) : 'No members.'}`);
  if (connections.length > 0) print.line(`\n${connectionTable(connections)}`);
  if (report.unknown.length > 0) print.line(`\nUnknown to this token or server: ${report.unknown.join('; ')}.`);
  printWarnings(context, report.warnings);
}

export async function deleteProject(context: CommandContext, send: SendRequest, name: string): Promise<void> {
  const { flags, print } = context;
  const isDryRun = flags.bool('dry-run');
  const project = await readProject(send, name).catch((error: unknown) => {
    if (!(error instanceof ProjectError) || error.kind !== 'missing') throw error;
  });
  if (!project) {
    const warning = `There is no project ${name}. Nothing was changed.`;
    if (!print.value({ name, dry_run: isDryRun, changes: [], warnings: [warning] })) print.line(warning);
    return;
  }
  const plan = await planDeletion(send, project);
  const kept = `Its secrets stay in ${project.mount}${name}, with their synced copies.`;
  const deletions = plan.steps.filter(({ action }) => action === 'delete');
  const notice = [...deletions.map(({ object }) => `  ${object}`), 'Its members lose their roles.', kept];
  printWarnings(context, plan.warnings);
  if (!isDryRun)
    await confirm(
      context,
      'delete the project',
      `Delete the project ${name}?`,
      `This deletes:\n${notice.map(visibleLine).join('\n')}`,
    );
  const steps = await runPlan(context, send, { ...plan, warnings: [] });
  if (!print.value({ name, dry_run: isDryRun, changes: steps.map(stepJson), warnings: [...plan.warnings, kept] }))
    print.line(isDryRun ? kept : `Success! Deleted the project ${name}. ${kept}`);
}
