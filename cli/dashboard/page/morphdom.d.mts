// The server sends the package's ES module under this name: see `readPage` in ../server.ts.
import type morphdom from 'morphdom';

declare const patch: typeof morphdom.default;
export default patch;
