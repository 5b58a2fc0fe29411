import { useMemo } from 'react';
import type { ReactElement } from 'react';
import { useQueryClient } from '@tanstack/react-query';
import { useLocation } from '@tanstack/react-router';
import { ApiError } from '../../api/api-error.ts';
import { CodeEditor } from '../../editor/code-editor.tsx';
import { completePolicy } from '../../policies/complete-policy.ts';
import { knownPaths } from '../../policies/known-paths.ts';
import { useTrial } from '../../policies/policy-api.ts';
import { policyMarks } from '../../policies/policy-marks.ts';
import { newLines } from '../../policies/rules.ts';

const EXAMPLE = '# Example: path "secret/data/app/*" { capabilities = ["read"] }';

interface PolicyTextProps {
  readonly name: string;
  readonly text: string;
  /** As it is in force: lines that are not in it stand out. */
  readonly saved: string;
  readonly change: ((text: string) => void) | undefined;
}

/** The text of a policy, with what the server says of it at its places. */
export function PolicyText({ name, text, saved, change }: PolicyTextProps): ReactElement {
  const queries = useQueryClient();
  const line = Number(new URLSearchParams(useLocation().searchStr).get('line'));
  const isLinked = Number.isInteger(line) && line > 0 && text === saved;
  const fresh = useMemo(() => (isLinked ? new Set([line - 1]) : newLines(saved, text)), [isLinked, line, saved, text]);
  const { data, error } = useTrial(name, text, change !== undefined && text !== saved);
  const marks = useMemo(() => policyMarks(data, error), [data, error]);
  const pathsFor = (begun: string): Promise<readonly string[]> =>
    knownPaths(queries, begun).catch((refusal: unknown) => {
      // Somebody who may not list something goes on typing.
      if (refusal instanceof ApiError) return [];
      throw refusal;
    });
  return (
    <CodeEditor
      label="Policy document"
      language="hcl"
      text={text}
      example={change && EXAMPLE}
      change={change}
      marks={marks}
      fresh={fresh}
      line={line}
      complete={(before, isAsked) => completePolicy(before, isAsked, pathsFor)}
    />
  );
}
