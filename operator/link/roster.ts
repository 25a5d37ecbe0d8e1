import { hash } from 'node:crypto';
import type { Ack, Epoch, Hello, Question } from '../../lib/protocol/protocol.ts';
import type { Clock, Log } from '../../lib/process/process.ts';
import { assignMember, type Assignment, type Member, newMember, openFitCheck } from './assign-pod.ts';
import type { Pod } from './authenticate.ts';
import { type Counters, type Ending, NO_COUNTERS } from './counters.ts';
import { hearAck, hearEnd, hearHello, type Hearing } from './handle-frames.ts';
import type { Session } from './pod-stream.ts';
import { isSameTry, type Report } from './report.ts';
import { openSeenEpochs } from './seen-epochs.ts';
import type { BytesOf } from './send-files.ts';

export type RosterOptions = {
  readonly clock: Pick<Clock, 'now'>;
  readonly log: Log;
  readonly counters?: Pick<Counters, 'outranked'> | undefined;
  /** The pod has our sidecar. Default: every pod has. */
  readonly isManaged?: ((uid: string) => boolean) | undefined;
  /** The part of a member's reason for a refusal that may be repeated. Default: all of it. */
  readonly wordsOf?: Hearing['wordsOf'] | undefined;
  readonly onChange: (uid: string) => void;
  readonly onAck?: Hearing['onAck'];
};

/** What a stream tells of its member. */
export type StreamEvents = { readonly hello: (hello: Hello) => void; readonly ack: (ack: Ack) => void; readonly left: () => void };

/** All members, connected or not: what each should run, and what it reported last. `Link` describes the verbs. */
export type Roster = {
  readonly isLeading: () => boolean;
  readonly report: (uid: string) => Report | undefined;
  readonly assign: (uid: string, assignment: Assignment, bytes: BytesOf) => void;
  readonly withdraw: (uid: string) => void;
  readonly forget: (uid: string) => void;
  readonly lead: (transitions: number) => void;
  readonly follow: () => void;
  readonly highestEpoch: () => Epoch | null;
  readonly outrankedBy: () => Epoch | null;
  readonly trust: (pem: string) => void;
  /** False where the member is not connected. */
  readonly ask: (uid: string, question: Question) => boolean;
  /** The pod has a new stream, which replaces an older one. */
  readonly welcome: (pod: Pod, open: (events: StreamEvents) => Session) => void;
};

export function openRoster(options: RosterOptions): Roster {
  const { clock, log, counters = NO_COUNTERS, isManaged = () => true, wordsOf = (_, because) => because, onChange, onAck } = options;
  const members = new Map<string, Member>();
  const epochs = openSeenEpochs({ log, counters, isManaged });
  const hearing: Hearing = { clock, log, epochs, wordsOf, onChange, onAck };
  const checkFits = openFitCheck();
  let ca: { readonly pem: string; readonly digest: string } | null = null;

  const memberOf = (uid: string): Member => {
    const member = members.get(uid) ?? newMember();
    members.set(uid, member);
    return member;
  };

  const sendAssignment = (uid: string, member: Member) => {
    if (assignMember(member, epochs, clock.now())) onChange(uid);
  };

  /** Ends the member's stream. Since we end it, the member does not count as away. */
  const dismiss = (member: Member | undefined, ending: Ending) => {
    const session = member?.session;
    if (member) member.session = null;
    session?.end(ending);
  };

  return {
    isLeading: epochs.isLeading,
    report: (uid) => members.get(uid)?.report,
    assign: (uid, assignment, bytes) => {
      const member = memberOf(uid);
      const { assigned } = member;
      const isSame = assigned !== null && isSameTry(assigned.assignment, assignment);
      if (!isSame) checkFits(assignment);
      member.assigned = { assignment, bytes, since: isSame ? assigned.since : null };
      sendAssignment(uid, member);
    },
    withdraw: (uid) => {
      const member = members.get(uid);
      if (member) member.assigned = null;
    },
    forget: (uid) => {
      const member = members.get(uid);
      members.delete(uid);
      dismiss(member, 'forgotten');
    },
    lead: (transitions) => {
      if (!epochs.isLeading()) members.clear();
      epochs.lead(transitions);
      for (const [uid, { seen }] of members) epochs.hearAgain(uid, seen);
      for (const [uid, member] of members) sendAssignment(uid, member);
    },
    follow: () => {
      epochs.follow();
      const known = [...members.values()];
      members.clear();
      for (const member of known) dismiss(member, 'not_leader');
    },
    highestEpoch: epochs.highest,
    outrankedBy: () => (epochs.isAboveOurs(epochs.highest()) ? epochs.highest() : null),
    trust: (pem) => {
      ca = { pem, digest: hash('sha256', pem) };
      for (const { session } of members.values()) if (session?.isGreeted()) session.trust(pem);
    },
    ask: (uid, question) => {
      const session = members.get(uid)?.session;
      if (!session?.isGreeted()) return false;
      session.ask(question);
      return true;
    },
    welcome: (pod, open) => {
      const member = memberOf(pod.uid);
      dismiss(member, 'replaced');
      const trust = (digest: Hello['trusts']) => {
        if (ca !== null && digest !== ca.digest) member.session?.trust(ca.pem);
      };
      const session = open({
        hello: (hello) => hearHello(pod, member, hello, trust, hearing),
        ack: (ack) => hearAck(pod, member, ack, hearing),
        left: () => {
          if (member.session === session) hearEnd(pod, member, hearing);
        },
      });
      member.session = session;
    },
  };
}
