#!/bin/bash
# chromium.sh [COMMAND=PACKAGE...]: installs Debian's Chromium with a font, and these packages, where they are missing.
. "$(dirname "$0")/../../test/cluster/lib.sh"
command -v chromium >/dev/null || need chromium=chromium /usr/share/fonts/truetype/dejavu=fonts-dejavu-core
need "$@"
