import { useEffect, useState } from 'react';
import type { ReactElement } from 'react';
import { useNavigate, useSearch } from '@tanstack/react-router';
import { AUDIT_SEARCH, NO_TEXT, textToFind, useAuditLog } from '../../audit/audit-log.ts';
import type { AuditEntry, AuditPage, AuditQuestion } from '../../audit/audit-log.ts';
import { copiesOfSearch } from '../../audit/copies-of-search.ts';
import { searchedFor } from '../../audit/searched-for.ts';
import { isStatusRequest } from '../../audit/status-requests.ts';
import { Failure } from '../../parts/failure.tsx';
import { PageHead } from '../../parts/page-head.tsx';
import { Wait } from '../../parts/wait.tsx';
import { count, listed, moment } from '../../words/time.ts';
import { CheckField } from '../identity/fields.tsx';
import { AuditForm } from './audit-form.tsx';
import { EntryDetail } from './entry-detail.tsx';
import { EntryList } from './entry-list.tsx';
import './audit.css';

/** Tells who did what, and with what result. The address has the question, but for a text that may be secret. */
export function Audit(): ReactElement {
  const navigate = useNavigate();
  const question: AuditQuestion = useSearch({ strict: false });
  const [found, setFound] = useState(NO_TEXT);
  const [open, setOpen] = useState<AuditEntry>();
  const log = useAuditLog(question, found);
  const pages = log.data?.pages ?? [];
  const [showsStatus, setShowsStatus] = useState(false);
  // A search for a path, a client or a token is an investigation: it hides nothing.
  const canHide = ![question.path, question.request, question.name, question.address, found.text].some(Boolean);
  const isShown = (entry: AuditEntry): boolean => !canHide || showsStatus || !isStatusRequest(entry);
  const entries = pages.flatMap((page) => page.entries).filter(isShown);
  const silent = [...new Set(pages.flatMap((page) => page.silent_nodes))];
  const [stopped, setStopped] = useState<AuditQuestion>();
  const ask = (next: AuditQuestion, text: string): void => {
    setOpen(undefined);
    setFound(textToFind(text));
    setStopped(undefined);
    void navigate({ to: '/audit', search: next });
  };
  const goOn = (): void => {
    if (log.hasNextPage && !log.isFetching) void log.fetchNextPage();
  };
  const isStopped = stopped === question || log.error !== null;
  // What is rare lies far back: the search goes on until it finds something, or somebody stops it.
  const isLooking = log.hasNextPage && !pages.at(-1)?.entries.some(isShown) && !isStopped;
  useEffect(() => {
    if (isLooking) goOn();
  });
  return (
    <>
      <PageHead title="Audit log" copies={copiesOfSearch(question, found.text !== '')}>
        <p role="status">
          {log.isPending
            ? 'Searching the logs of all nodes.'
            : log.data && `${summaryOf(entries, pages, silent)}${isLooking ? ' Still searching.' : ''}`}
        </p>
      </PageHead>
      <AuditForm question={question} found={found.text} ask={ask} />
      {canHide && <CheckField label="Show status and capability checks" value={showsStatus} set={setShowsStatus} />}
      {log.error && <Failure error={log.error} path={AUDIT_SEARCH} operation="search" />}
      {log.isSuccess && entries.length === 0 && <p className="read">{searchedFor(question, found.text !== '')}</p>}
      {silent.length > 0 && (
        <p className="warn" role="alert">
          {listed(silent)} did not respond: entries that {silent.length === 1 ? 'this node' : 'these nodes'} recorded
          are missing.{' '}
          <button type="button" className="link" onClick={() => ask(question, found.text)}>
            Search again
          </button>
        </p>
      )}
      <div className={open ? 'log-and-entry' : ''}>
        {entries.length > 0 && (
          <EntryList entries={entries} open={open} choose={setOpen} nearEnd={isStopped ? undefined : goOn} />
        )}
        {open && <EntryDetail found={open} close={() => setOpen(undefined)} />}
      </div>
      {log.isFetching && <Wait />}
      {log.hasNextPage && (isLooking || !log.isFetching) && (
        <p className="foot">
          <button
            type="button"
            className="button"
            onClick={() => {
              setStopped(isLooking ? question : undefined);
              if (!isLooking) goOn();
            }}
          >
            {isLooking ? 'Stop' : 'Search further back'}
          </button>
        </p>
      )}
    </>
  );
}

function summaryOf(entries: readonly AuditEntry[], pages: readonly AuditPage[], silent: readonly string[]): string {
  const last = pages.at(-1);
  const none = pages.some((page) => page.entries.length > 0) ? 'Only status checks found' : 'Nothing found';
  const number = entries.length === 0 ? none : `${count(entries.length, 'request')} found`;
  if (last?.searched_back_to) return `${number} back to ${moment(last.searched_back_to)}.`;
  if (last?.unsearched_sites)
    return `${number} on the primary. Not searched: the sites ${listed(last.unsearched_sites)}.`;
  if (silent.length > 0) return `${number} on the nodes that responded.`;
  if (last?.complete === false)
    return `${number} in part of the log: a file is unreadable or damaged, or the device did not record every entry.`;
  return `${number} in the whole log.`;
}
