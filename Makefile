# `make lab` and `make test` are the two commands to know. Each sets up what it needs on the first
# run (.venv, from constraints.txt) and starts at once from then on.
#
#   make lab STAGE=3            another stage
#   make test ARGS='-k ring'    only these tests, whatever their marks, without lint and types
#   make lab PYTHON=/a/python3  the Python to build .venv with
#   make test VERSIONS=lowest   the oldest packages that pyproject.toml allows, or `newest`

# A newcomer first sees five servers. Once you have opened a lesson, the book opens where you left it.
STAGE ?= $(if $(wildcard $(or $(XDG_STATE_HOME),$(HOME)/.local/state)/kvlab/book.json),,4)
PYTHON ?=
VERSIONS ?= pinned
ARGS ?=
SEED ?= 1

VENV := .venv
# Always `python -m`, never the scripts beside it: those hold an absolute path, and break when the folder moves.
RUN := $(VENV)/bin/python -m
READY := $(VENV)/.ready
CANDIDATES := $(or $(PYTHON),python3.15 python3.14 python3 python)

# What turns docs/ into pages. Zensical will replace mkdocs and its theme one day. It reads the same mkdocs.yml,
# but doesn't follow the link docs/chapters, so it gets a copy without links.
MKDOCS := NO_MKDOCS_2_WARNING=1 $(RUN) mkdocs build --strict
ZENSICAL := rm -rf site build/book && mkdir -p build/book && cp -RL docs mkdocs.yml build/book \
	&& ln -s ../../chapters ../../kvlab build/book && (cd build/book && ../../$(RUN) zensical build --strict) \
	&& mv build/book/site . && rm -r build/book
PAGES := $(MKDOCS)

# mkdocs.yml would read the name 2027 as a number, and an empty one as null. With a space after it, a name is text.
NAME_AS_TEXT := if [ -n "$$SITE_NAME" ]; then export SITE_NAME="$$SITE_NAME "; else unset SITE_NAME; fi

# This package names the exact version of its program for each platform, and needs no other.
BIOME := @biomejs/biome@2.6.13

# In containers Python is often told not to keep what it has compiled; each node would then compile kvlab again.
unexport PYTHONDONTWRITEBYTECODE

.PHONY: help lab test test-rest test-oldest test-windows test-all test-everything sweep sweep-seeds sweep-load coverage generated lint lint-scripts check check-windows bench site zensical read test-site clean

help:  ## this list
	@grep -hE '^[a-z-]+:.*## ' Makefile | sed -E 's/^([a-z-]+):.*## (.*)/  make \1	\2/'

lab: $(READY)  ## open the lab: five real servers, and the whole book
	@$(RUN) kvlab lab $(STAGE)

# mypy uses one core, so it runs beside the tests. In a new clone, one process collects them first: otherwise
# each worker would compile all of them. What goes wrong there, the real run reports.
test: $(if $(ARGS),$(READY),lint)  ## lint, types, the short tests that start no process, and four real runs
ifeq ($(ARGS),)
	@$(RUN) mypy & types=$$!; trap 'kill $$types 2>/dev/null; exit 130' INT TERM; \
	[ -d .hypothesis/constants ] || $(RUN) pytest -n 0 --part=first --collect-only >/dev/null; \
	$(RUN) pytest --part=first; tests=$$?; \
	wait $$types || { echo 'The types are wrong. `make check` shows where.' >&2; exit 1; }; exit $$tests
else
	$(RUN) pytest $(ARGS)
endif

test-rest: $(READY)  ## the tests that `make test` leaves out, but not the site's
	$(RUN) pytest --part=rest $(ARGS)

# The tests that depend on Python's version: tracing, debuggers, asyncio and the disk.
BY_VERSION := tests/explain/values \
	tests/design/test_infinite_loop_location.py tests/design/test_loading.py \
	tests/design/test_new_python.py tests/design/test_accidents.py \
	tests/course/test_debug_design.py tests/course/test_debugger_pytest_mypy.py tests/script/test_debugger.py \
	tests/design/test_ide_debugger.py tests/*/test_asyncio_*.py tests/design/test_timers_and_tasks.py \
	tests/script/test_both_worlds.py tests/design/disk \
	tests/grade/test_ambiguous_submissions.py::test_older_python_gives_no_zero_for_newer_syntax
OLDEST := $(VENV)/oldest

test-oldest: $(READY)  ## repeat the tests that depend on Python's version, on 3.14
	@set -e; python=$$(bash .ci/find-python 3.14 "$$PWD/$(VENV)/conda"); \
	[ -n "$$python" ] || exit 0; \
	echo "Repeating tests on $$("$$python" --version)."; \
	"$$python" -m venv --clear $(OLDEST); \
	$(OLDEST)/bin/python -m pip install --quiet --disable-pip-version-check --no-compile -c constraints.txt -e '.[dev]'; \
	$(OLDEST)/bin/python -m pytest -n 2 $(or $(ARGS),$(BY_VERSION))

# The tests that depend on the operating system. GitHub's workflow has the same list.
BY_SYSTEM := tests/system tests/lab/test_tours_on_processes.py \
	tests/chapters/test_demos.py::test_the_demos_pass_on_real_processes
NODES_AND_LIMITS := tests/system/test_nodes.py tests/system/test_limits.py

# The types are no prerequisite, or `make --jobs` would start other targets before this long one.
test-windows: $(READY)  ## repeat the tests that depend on the system under Wine, on Python 3.14 and 3.15
	@$(MAKE) --no-print-directory check-windows
	@rm -rf build/wheel && $(RUN) hatchling build -t wheel -d build/wheel >/dev/null
	@bash .ci/windows 3.14 build/wheel/*.whl $(VENV)/windows-3.14 $(or $(ARGS),$(BY_SYSTEM))
	@# Only nodes and limits, to save time.
	@bash .ci/windows 3.15 build/wheel/*.whl $(VENV)/windows-3.15 $(or $(ARGS),$(NODES_AND_LIMITS))

test-all: check  ## lint, types and all tests but the site's
	$(RUN) pytest $(ARGS)

test-everything:  ## all that CI runs, with all of each corpus
	@for target in test test-rest test-site test-oldest test-windows; do KVLAB_SAMPLE= $(MAKE) $$target || exit; done

sweep: sweep-seeds sweep-load  ## search for new bugs: both of the next two

# pytest exits with 5 if ARGS leaves it no test of this kind.
sweep-seeds: $(READY)  ## the tests that depend on chance, with many seeds from SEED on
	KVLAB_SWEEP=$(SEED) $(RUN) pytest -m 'sweep or hypothesis' --dist worksteal -o faulthandler_timeout=900 $(ARGS) \
		|| [ $$? = 5 ]

sweep-load: $(READY)  ## the tests with real processes, while every core is busy
	$(RUN) pytest -m processes --cpu-load -o faulthandler_timeout=900 $(ARGS) || [ $$? = 5 ]

coverage: $(READY)-coverage  ## the branches that no test takes, in build/coverage/index.html
	@mkdir -p build
	$(RUN) pytest --cov --cov-report=term:skip-covered --cov-report=html $(or $(ARGS),--part=first)

# The lists of what a release offered are left out: only a release may write them (see CONTRIBUTING.md).
GENERATED := reference symptoms stills formats golden movie
.PHONY: $(GENERATED:%=generated-%)
generated: $(GENERATED:%=generated-%)  ## write all generated files again; then read `git diff`

generated-reference: $(READY)
	$(RUN) kvlab.web.publish.reference

generated-symptoms: $(READY)
	@mkdir -p build
	$(RUN) kvlab.course.runner.symptom_matching > build/symptoms.txt

generated-stills: $(READY)
	$(RUN) kvlab.web.publish.stills

generated-formats: $(READY)
	$(RUN) tests.released.freeze formats

generated-golden: $(READY) $(if $(ARGS),,generated-symptoms)
	$(RUN) pytest -q -m golden --update-golden $(ARGS)

generated-movie: $(READY)
	$(RUN) kvlab.lab.readme_animation docs/assets/images/lab.svg

lint: $(READY)
	$(RUN) ruff check .
	$(RUN) ruff format --check .

lint-scripts:  ## lint the site's scripts and check their format, or format them with ARGS=--write
	cd docs && npx --yes $(BIOME) check --error-on-warnings $(ARGS) *.js live

check: lint check-windows  ## lint and types only
	@echo 'The types of all of it: up to a minute the first time, then some seconds.'
	$(RUN) mypy

# On another system, mypy skips these two files.
check-windows: $(READY)
	$(RUN) mypy --platform win32 --cache-dir .mypy_cache/windows --follow-imports silent kvlab/system/windows.py kvlab/system/win32.py

bench: $(READY)  ## measure the speed, in about 15 minutes: ARGS=--help lists the long benchmarks
	@$(RUN) bench $(ARGS)

site: $(READY)-docs  ## build the course site into site/: docs/publish.md explains SITE_URL and SITE_NAME
	@$(RUN) kvlab.web.publish.site_url
	@$(RUN) kvlab.web.publish.private_files
	@# mkdocs writes a page that the side bar lacks before it complains. That may be an exam.
	@$(NAME_AS_TEXT); $(PAGES) || { rm -rf site; exit 1; }
	@# A page that fetched anything from another host would not be readable without a network.
	@! grep -rnEo --include='*.html' '<(script|link|img|iframe|source)[^>]+(src|href)="?(https?:)?//[^ >]+' site \
		| grep -v 'rel="canonical"'
	@! grep -rnEo --include='*.css' '(@import|url\()[^;)]*(https?:)?//[^;)]+' site
	@# The book brings the program: docs/start.md links to this file.
	@$(RUN) hatchling build -t wheel -d site
	@$(RUN) kvlab.web.publish.postprocess site

zensical: $(READY)-zensical  ## build the same site with Zensical, to see that we could move
	@$(MAKE) site PAGES='$(ZENSICAL)'
	@test -e site/chapters/09_merkle/lesson/index.html || { echo 'Zensical has skipped the chapters' >&2; exit 1; }

read: site  ## build the course site and open it to this machine's browser
	@$(RUN) kvlab.web.publish.serve site

test-site: site $(READY)-browser  ## test the course site in Chromium, Firefox and WebKit
	$(RUN) pytest -n 2 --dist worksteal tests/site $(ARGS)

clean:  ## remove .venv and everything else that can be made again
	rm -rf $(VENV) build dist site .hypothesis .mypy_cache .pytest_cache .ruff_cache
	find . -name __pycache__ -type d -prune -exec rm -rf {} +

# Begun anew each time, so that a half-made .venv (no network, Ctrl-C) mends itself.
$(READY): pyproject.toml constraints.txt
	@echo 'Setting up .venv, once: some 50 packages, half a minute to a few minutes.'
	@rm -rf $(VENV)
	@fits='import sys; sys.exit(sys.version_info < (3, 14))'; \
	if [ -z '$(PYTHON)' ] && command -v uv >/dev/null 2>&1; then \
	  uv venv --quiet --no-project --python '>=3.14' $(VENV) || exit 1; \
	else \
	  found=; for python in $(CANDIDATES); do \
	    if "$$python" -c "$$fits" >/dev/null 2>&1; then found=$$python; break; fi; \
	  done; \
	  if [ -z "$$found" ]; then \
	    echo 'kvlab needs Python 3.14 or newer. None of these is: $(CANDIDATES).' >&2; \
	    echo 'Install one, or uv (which brings its own); or name one: make lab PYTHON=/path/to/python3.15' >&2; \
	    exit 1; \
	  fi; \
	  "$$found" -m venv $(VENV) || { \
	    echo "$$found cannot make a virtual environment. On Debian and Ubuntu: sudo apt-get install python3-venv" >&2; \
	    rm -rf $(VENV); exit 1; \
	  }; \
	fi
	@$(RUN) compileall -q kvlab & $(call install,dev) && wait $$!
	@# Faster than pip would: on all cores, and without the large parts that the lab hardly uses.
	@# As with pip, a package's file that doesn't compile stops nothing.
	-@$(RUN) compileall -q -j 0 -x '/(debugpy|mypyc?|pygments/lexers|redis)/' $(VENV)/lib
	@touch $@

$(READY)-%: $(READY)
	@$(call install,$*)
	@touch $@

CHOICE_pinned := -c constraints.txt
CHOICE_lowest := --resolution lowest-direct
CHOICE_newest := --upgrade

# pip can't choose the lowest versions, but uv can.
define install
if [ -e $(VENV)/bin/pip ] && [ $(VERSIONS) = lowest ]; then $(RUN) pip install --quiet uv; fi; \
if [ -e $(VENV)/bin/pip ] && [ $(VERSIONS) != lowest ]; then \
  $(RUN) pip install --disable-pip-version-check --no-compile $(CHOICE_$(VERSIONS)) -e '.[$(1)]'; \
else \
  PATH=$(VENV)/bin:$$PATH uv pip install --python $(VENV)/bin/python $(CHOICE_$(VERSIONS)) -e '.[$(1)]'; \
fi
endef
