import { testRenewals } from '../../test/support/renewal-stories.ts';
import { type ContentParts, nextContent } from './pods/renewed.ts';

testRenewals('what sidecars bring next', (fits) => {
  let stable: ContentParts = { written: 'A0 B0', renewed: 'P0' };
  const failed: ContentParts[] = [];
  return (written, renewed) => {
    const got: string[] = [];
    for (
      let next = nextContent({ written, renewed }, stable, failed);
      next !== null;
      next = nextContent({ written, renewed }, stable, failed)
    ) {
      const runs = fits(next.written, next.renewed);
      if (runs) stable = next;
      else failed.push(next);
      got.push(`${next.written} ${next.renewed} ${runs ? 'runs' : 'fails'}`);
    }
    return got;
  };
});
