"""Ask a page's worker about a design, as design-check.js does."""

import json

from kvlab.web.design_checks import DesignChecks


class DesignWorker:
    def __init__(self, folder):
        folder.mkdir(exist_ok=True)
        self.told = []
        self.is_wanted = lambda: True
        self.checks = DesignChecks(folder, lambda news: self.told.append(json.loads(news)), self._is_wanted)

    def _is_wanted(self):
        return self.is_wanted()

    def ask(self, method, chapter, text, earlier="", **request):
        design = {"chapter": chapter, "text": text, "earlier": earlier}
        return json.loads(self.checks.ask(method, json.dumps({"design": design, **request})))

    def check(self, chapter, text, **more):
        """Return the verdict with its trace."""
        return self.ask("explain", chapter, text, **more)
