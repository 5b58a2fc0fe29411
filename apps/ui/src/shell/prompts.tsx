import { useEffect, useState, useSyncExternalStore } from 'react';
import type { ReactElement } from 'react';
import { useQueryClient } from '@tanstack/react-query';
import { Link, useLocation } from '@tanstack/react-router';
import { ApiError, sentenceOf } from '../api/api-error.ts';
import { useCapabilities } from '../api/capabilities.ts';
import { blockedReads, discardHeldReads, unblock } from '../api/held-requests.ts';
import { passcodeOf } from '../api/mfa.ts';
import { signInNamespace } from '../api/namespace.ts';
import { discardBodies, forgetRequest } from '../api/own-requests.ts';
import { prompts } from '../api/prompts.ts';
import type { OpenPrompt } from '../api/prompts.ts';
import { Reason, ReasonField } from '../approvals/reason.tsx';
import { statusOf } from '../approvals/request-text.ts';
import { useReview } from '../approvals/use-review.ts';
import { Question } from '../parts/question.tsx';
import { say } from '../parts/said.tsx';
import { SaveSnapshot } from '../screens/snapshots/save-snapshot.tsx';

const SNAPSHOT = 'sys/storage/raft/snapshot';

interface Props<K> {
  readonly prompt: Extract<OpenPrompt, { readonly kind: K }>;
}

/** The dialogs that any request may need: confirmation, MFA and approval. */
export function Prompts(): ReactElement {
  const open = useSyncExternalStore(prompts.subscribe, prompts.get);
  const { pathname } = useLocation();
  useEffect(
    () => () => {
      for (const prompt of prompts.get()) prompt.settle();
      discardHeldReads();
    },
    [pathname],
  );
  useEffect(() => () => discardBodies(), []);
  return (
    <>
      {open.map((prompt) => {
        if (prompt.kind === 'confirm') return <Confirm key={prompt.id} prompt={prompt} />;
        if (prompt.kind === 'request') return <RequestApproval key={prompt.id} prompt={prompt} />;
        return prompt.kind === 'mfa' ? (
          <StepUp key={prompt.id} prompt={prompt} />
        ) : (
          <Pending key={prompt.id} prompt={prompt} />
        );
      })}
    </>
  );
}

const settling = ({ settle }: OpenPrompt, value: string): { act: () => Promise<void>; close: () => void } => ({
  act: () => Promise.resolve(settle(value)),
  close: () => settle(),
});

function Confirm({ prompt }: Props<'confirm'>): ReactElement {
  const { title, action, text, subject, takesAway = false, offersSnapshot } = prompt;
  const { may } = useCapabilities(offersSnapshot ? [SNAPSHOT] : []);
  return (
    <Question title={title} action={action} takesAway={takesAway} {...settling(prompt, '')}>
      <p>
        <code>{subject}</code>
      </p>
      <p>
        {text} {offersSnapshot && 'Save a snapshot first.'}
      </p>
      {may(SNAPSHOT, 'read') && <SaveSnapshot path={SNAPSHOT} isPrimary={false} />}
    </Question>
  );
}

function StepUp({ prompt }: Props<'mfa'>): ReactElement {
  const { methods, failure, subject } = prompt;
  const [codes, setCodes] = useState(methods.map(() => ''));
  const header = methods.map(({ name }, at) => (codes[at] ? `${name}:${codes[at]}` : name)).join(', ');
  return (
    <Question title="MFA required" action="Verify" {...settling(prompt, header)}>
      <p>
        <code>{subject}</code>
      </p>
      {methods.map(({ name, type }, at) => (
        <label key={name} className="field">
          MFA code: {name}
          <input
            autoComplete="one-time-code"
            inputMode="numeric"
            required={type === 'totp'}
            placeholder={type === 'totp' ? '' : 'leave empty for a push notification'}
            value={codes[at]}
            onChange={(event) => setCodes(codes.with(at, passcodeOf(event.target.value)))}
          />
        </label>
      ))}
      {failure !== undefined && (
        <p className="refused" role="alert">
          {failure}
        </p>
      )}
    </Question>
  );
}

function RequestApproval({ prompt }: Props<'request'>): ReactElement {
  const [reason, setReason] = useState('');
  const action = prompt.isRead ? 'Request access' : 'Request approval';
  return (
    <Question title="Approval required" action={action} {...settling(prompt, reason)}>
      <p>
        <code>{prompt.subject}</code>
      </p>
      <p>This request requires approval by {prompt.approvers}.</p>
      <ReasonField value={reason} change={setReason} />
    </Question>
  );
}

function pendingState({ data, error }: ReturnType<typeof useReview>): {
  isGone: boolean;
  mayRun: boolean;
  text: string;
} {
  if (error instanceof ApiError && error.status === 400)
    return { isGone: true, mayRun: false, text: 'The request is closed. Its outcome is unknown.' };
  // The server decides.
  if (error) return { isGone: false, mayRun: true, text: `The status is unknown. ${sentenceOf(error)}` };
  if (!data) return { isGone: false, mayRun: false, text: 'Checking the status.' };
  const text = statusOf(data).join(' ');
  return { isGone: data.outcome !== null, mayRun: data.status === 'approved', text };
}

function Pending({ prompt }: Props<'pending'>): ReactElement {
  const { accessor, subject, isRead } = prompt.request;
  const review = useReview(accessor, signInNamespace());
  const { isGone, mayRun, text } = pendingState(review);
  // The same request would be out of date again, so its form has to show what has changed.
  const isOutdated = review.data?.outdated === true && !isGone;
  useEffect(() => {
    if (isGone) forgetRequest(accessor);
  }, [isGone, accessor]);
  return (
    <Question
      title="Your request"
      action={isOutdated ? 'Back to my change' : isGone ? 'Request again' : isRead ? 'Open' : 'Run'}
      isReady={isOutdated || isGone || mayRun}
      closeLabel="Close"
      {...settling(prompt, isOutdated ? 'outdated' : isGone ? 'again' : 'run')}
    >
      <p>
        <code>{subject}</code>
      </p>
      <p role="status">
        <b>{text}</b>
      </p>
      <Reason text={review.data?.outcome?.reason} />
      {!isGone && (
        <p>
          Approvers find it in their inbox. You can close this and return later, here or on{' '}
          <Link to="/approvals" search={{ request: accessor }}>
            its page
          </Link>
          .
        </p>
      )}
    </Question>
  );
}

/** Offers the approval or MFA for data that the page could not load without it. */
export function BlockedReads(): ReactElement {
  const queries = useQueryClient();
  const reads = useSyncExternalStore(blockedReads.subscribe, blockedReads.get);
  return (
    <>
      {reads.map((read) => (
        <p key={read.key} className="trouble" role="status">
          This page needs to <code>{read.subject}</code>. {sentenceOf(read.error)}{' '}
          <button
            type="button"
            className="link"
            onClick={() =>
              void unblock(read).then(
                () => queries.invalidateQueries(),
                (error: unknown) => say(sentenceOf(error)),
              )
            }
          >
            Continue
          </button>
        </p>
      ))}
    </>
  );
}
