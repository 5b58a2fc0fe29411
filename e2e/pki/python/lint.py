"""Judges all files of a folder by pkilint, in one process: KIND-name.pem, KIND is cert, crl or ocsp. Prints a line of JSON for each."""

import contextlib
import io
import json
import os
import sys

from pkilint.bin import lint_crl, lint_ocsp_response, lint_pkix_cert

LINTERS = {
    "cert": (lint_pkix_cert.main, []),
    "crl": (lint_crl.main, ["-t", "CRL", "-p", "PKIX"]),
    "ocsp": (lint_ocsp_response.main, []),
}

folder = sys.argv[1]
for name in sorted(os.listdir(folder)):
    lint, options = LINTERS[name.split("-")[0]]
    with contextlib.redirect_stdout(io.StringIO()) as said:
        lint(["lint", *options, "-s", "WARNING", "-f", "JSON", os.path.join(folder, name)])
    # Of a file that it cannot read it prints no report: that ends this program.
    print(json.dumps({"file": name, **json.loads(said.getvalue())}))
