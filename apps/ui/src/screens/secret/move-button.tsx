import type { ReactElement } from 'react';
import { useQueryClient } from '@tanstack/react-query';
import { useNavigate } from '@tanstack/react-router';
import { ApiError } from '../../api/api-error.ts';
import { ask } from '../../api/ask.ts';
import { useCapabilities } from '../../api/capabilities.ts';
import { mountOf, mountsQuery } from '../../api/mounts.ts';
import { Question } from '../../parts/question.tsx';
import { count } from '../../words/time.ts';
import { useDialog } from '../admin/actions.tsx';
import { FormDialog } from '../admin/form-dialog.tsx';
import { pathOf } from '../admin/form-values.ts';
import { Warnings } from '../engines/settings/warnings.tsx';
import { folderSearch } from '../secrets/crumbs.tsx';

const MOVE = 'sys/secrets/move';

/** Moves or renames a secret or a folder, after a dry run. @param from with its mount; a folder ends with a slash */
export function MoveButton({ from }: { readonly from: string }): ReactElement | null {
  const queries = useQueryClient();
  const navigate = useNavigate();
  const { may } = useCapabilities([MOVE]);
  const [dialog, open] = useDialog();
  if (!may(MOVE, 'update')) return null;
  const isFolder = from.endsWith('/');
  const move = async (to: string): Promise<void> => {
    await ask('POST sys/secrets/move', { from, to });
    await (isFolder
      ? navigate({ to: '/secrets', search: folderSearch(to) })
      : navigate({ to: '/secret/$', params: { _splat: to } }));
  };
  const review = async ({ path }: { readonly path: string }): Promise<void> => {
    const typed = pathOf('New path', path);
    const name = from.slice(from.lastIndexOf('/') + 1);
    const to = path.trim().endsWith('/') ? `${typed}/${name}` : isFolder ? `${typed}/` : typed;
    if (!mountOf(await queries.fetchQuery({ ...mountsQuery, staleTime: 0 }), to))
      throw new ApiError(400, `New path: begin with a mount that you have access to, as in ${from}`);
    const { data, warnings } = await ask('POST sys/secrets/move', { from, to, dry_run: true });
    const taken = data.secrets.find(({ replaces }) => replaces !== undefined);
    if (taken) throw new ApiError(400, `New path: a secret already exists at ${taken.to}`);
    open((close) => (
      <Question
        title={`Move ${count(data.secrets.length, 'secret')}?`}
        action="Move"
        takesAway
        act={() => move(to)}
        done={`Moved ${from} to ${to}.`}
        close={close}
      >
        <p className="settings-note">
          <code>{from}</code> becomes <code>{to}</code>. Clients that read the old path will fail, and the policies of
          the new path decide who has access.
        </p>
        <Warnings warnings={warnings ?? []} />
      </Question>
    ));
  };
  const form = (close: () => void): ReactElement => (
    <FormDialog
      title="Move or rename"
      action="Review"
      fields={[{ name: 'path', label: 'New path', hint: 'With the mount. No secret is replaced.', isRequired: true }]}
      initial={{ path: from }}
      save={review}
      close={close}
    />
  );
  return (
    <>
      <button type="button" className="button" onClick={() => open(form)}>
        {isFolder ? 'Move folder' : 'Move'}
      </button>
      {dialog}
    </>
  );
}
