/** `make outages`: plays each outage on twenty pods in memory, and says what the operator said. */

import { OUTAGES } from './outages.ts';
import { sayDefault, sayRemedy, tell } from './told.ts';

for (const told of OUTAGES.map(tell)) {
  const { outage, byDefault, remedied } = told;
  console.log(`${outage.who}, ${outage.when}: ${outage.what}.`);
  console.log(`  our defaults   ${sayDefault(told)}`);
  console.log(`                 ${byDefault.message}`);
  if (outage.remedy !== undefined) console.log(`  what else      ${sayRemedy(told)}`);
  if (remedied !== null) console.log(`                 ${remedied.message}`);
  console.log();
}
