/** A finding is a difference from stable that a gate reports, although it lets the wave pass. */

/** The most serious one is first. */
const FINDING_CODES = ['MoreErrors', 'HigherLatency', 'NewLogLine'] as const;
export type FindingCode = (typeof FINDING_CODES)[number];

type WithFinding = { readonly finding?: FindingCode | undefined };

const WORDS: Readonly<Record<FindingCode, string>> = {
  MoreErrors: 'more errors',
  HigherLatency: 'higher latency',
  NewLogLine: 'a new, frequent log line',
};

/** The first item with each finding, the most serious one first. */
export function rankByFinding<It extends WithFinding>(all: readonly It[]): readonly It[] {
  return FINDING_CODES.flatMap((code) => all.find(({ finding }) => finding === code) ?? []);
}

/** Users notice such a finding, so it is not green. */
export function isWorse({ finding }: WithFinding): boolean {
  return finding === 'MoreErrors' || finding === 'HigherLatency';
}

/** `wave 1 passed with higher latency`. Each finding is named once. */
export function sayFindings(waves: readonly WithFinding[]): readonly string[] {
  return FINDING_CODES.flatMap((code) => {
    const index = waves.findIndex(({ finding }) => finding === code);
    return index < 0 ? [] : `wave ${index + 1} passed with ${WORDS[code]}`;
  });
}
