import type { Answer, Question } from '../../lib/protocol/protocol.ts';
import type { Clock } from '../../lib/process/process.ts';

/** Questions of gates that a sidecar puts to its app. The answer is what is wrong, or null. */
export type Questions = {
  readonly ask: (uid: string, question: Omit<Question, 'type' | 'id'>) => Promise<string | null>;
  readonly hear: (uid: string, answer: Answer) => void;
};

/** A sidecar answers within the question's timeout. So long after that, its stream must be gone. */
const SPARE_MS = 1_000;

export function createQuestions(send: (uid: string, question: Question) => boolean, clock: Pick<Clock, 'after'>): Questions {
  const open = new Map<number, { readonly uid: string; readonly end: (wrong: string | null) => void }>();
  let last = 0;
  return {
    ask: (uid, question) =>
      new Promise((resolve) => {
        const id = ++last;
        if (!send(uid, { type: 'question', id, ...question })) return resolve('its sidecar is not connected');
        const late = () => end(`its sidecar does not answer within ${question.timeoutMs / 1000}s`);
        const cancel = clock.after(question.timeoutMs + SPARE_MS, late);
        const end = (wrong: string | null) => {
          cancel();
          open.delete(id);
          resolve(wrong);
        };
        open.set(id, { uid, end });
      }),
    hear: (uid, { id, wrong }) => {
      const asked = open.get(id);
      // A pod cannot answer for another pod.
      if (asked?.uid === uid) asked.end(wrong);
    },
  };
}
