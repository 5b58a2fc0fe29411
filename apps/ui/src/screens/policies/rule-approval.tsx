import type { ReactElement } from 'react';
import { ApiError } from '../../api/api-error.ts';
import { approvalOf, withApproval, withoutApproval, writesOf } from '../../policies/approval.ts';
import type { Approval } from '../../policies/approval.ts';
import type { WrittenRule } from '../../policies/rules.ts';
import { RowAction } from '../admin/actions.tsx';
import type { Open } from '../admin/actions.tsx';
import { FormDialog } from '../admin/form-dialog.tsx';
import { linesOf } from '../admin/form-values.ts';

type Props = Readonly<{ text: string; rule: WrittenRule; change: (text: string) => void }>;

/** The buttons that add, change and remove the approval of a rule. */
export function RuleApproval({ open, ...props }: Props & { readonly open: Open }): ReactElement {
  const { text, rule, change } = props;
  const approval = approvalOf(rule);
  if (!approval) return <small>Edit this approval in the text below.</small>;
  const of = `for ${rule.path}`;
  const edit = (): void => open((close) => <ApprovalForm {...props} approval={approval} close={close} />);
  return (
    <>
      <RowAction verb={rule.controlGroup ? 'Change approval' : 'Require approval'} of={of} run={edit} />
      {rule.controlGroup && (
        <RowAction verb="Remove approval" of={of} run={() => change(withoutApproval(text, rule))} />
      )}
    </>
  );
}

function ApprovalForm(props: Props & Readonly<{ approval: Approval; close: () => void }>): ReactElement {
  const { text, rule, change, approval, close } = props;
  const writes = writesOf(rule);
  const listed = approval.controlled?.toSorted().join(', ');
  const scope = listed === undefined ? 'all' : listed === writes.toSorted().join(', ') ? 'writes' : 'listed';
  const choices = { writes: 'Writes', all: 'All requests', ...(scope === 'listed' && { listed: 'As in the text' }) };
  const initial = { groups: approval.groups.join('\n'), approvals: approval.approvals, scope };
  const apply = ({ approvals, ...values }: typeof initial): void => {
    const groups = linesOf(values.groups);
    if (groups.length === 0) throw new ApiError(400, 'Approver groups: expected at least one name');
    if (!/^[1-9]\d{0,2}$/.test(approvals)) throw new ApiError(400, 'Number of approvals: expected 1 to 999');
    const controlled = { writes, listed: approval.controlled }[values.scope];
    change(withApproval(text, rule, { ...approval, groups, approvals, controlled }));
  };
  const fields = [
    { name: 'groups', label: 'Approver groups', hint: 'One name on each line.', isMultiline: true },
    { name: 'approvals', label: 'Number of approvals', hint: "The requester's own never counts." },
    { name: 'scope', label: 'Required for', choices, hint: '"Writes" covers those of this rule, including delete.' },
  ] as const;
  return <FormDialog title={`Approval for ${rule.path}`} action="Apply" save={apply} {...{ fields, initial, close }} />;
}
