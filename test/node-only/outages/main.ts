/**
 * `make suite NAME=simulate ONLY=outages`: simulates each real outage of outages.ts on twenty pods
 * in memory. It prints whether the bad edit was stopped, and the policy's final status message.
 */

import { OUTAGES } from './outages.ts';
import { play } from './play.ts';
import { sayDefault, sayRemedy, tell } from './told.ts';

for (const told of OUTAGES.map(tell)) {
  const { outage, byDefault, remedied } = told;
  console.log(`${outage.who}, ${outage.when}: ${outage.what}.`);
  console.log(`  our defaults   ${sayDefault(told)}`);
  console.log(`                 ${byDefault.message}`);
  console.log(`  with 3 pods    ${play(outage, '', 3).had} of 3 pods had it`);
  if (outage.remedy !== undefined) console.log(`  what else      ${sayRemedy(told)}`);
  if (remedied !== null) console.log(`                 ${remedied.message}`);
  console.log();
}
for (const pods of [20, 3]) {
  const stopped = OUTAGES.filter((outage) => play(outage, '', pods).isStopped);
  console.log(`With ${pods} pods, our defaults stop ${stopped.length} of ${OUTAGES.length}.`);
}
