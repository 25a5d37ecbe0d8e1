#!/bin/bash
# docs.sh: the site, in dist/site. VitePress is fetched here and not by `npm ci`, because no other target needs it.
. "$(dirname "$0")/lib.sh"
needs packages
packages
cd "$ROOT"
# VitePress finds links to missing pages, but not to missing headings.
node --test test/docs-links.test.ts
hack/locked-tool.sh hack/site vitepress build hack/site
echo 'The site is in dist/site. To look at it: hack/locked-tool.sh hack/site vitepress preview hack/site'
