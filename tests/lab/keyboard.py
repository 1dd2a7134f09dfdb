"""The lab's keys and its screen, without Textual: a simulated cluster that runs until each key has ended."""

import asyncio
from contextlib import contextmanager

from msgspec.structs import replace

from kvlab.config_check import checked
from kvlab.lab.cluster_lifecycle import Runner
from kvlab.lab.defaults import default_config
from kvlab.lab.demo.controller import Talk
from kvlab.lab.demo.scripts import scripts_of
from kvlab.lab.drawing.theme import Theme
from kvlab.lab.drivers.simulated import SimDriver
from kvlab.lab.input_controller import Controls
from kvlab.script.run import config_of
from kvlab.trace.events import Said
from kvlab.world.sim import SimWorld

SMALL, LARGE = (80, 24), (200, 50)
LIMIT_S, STEP_MS = 120.0, 20


class Keyboard:
    def __init__(self, loop, driver, size):
        self.loop, self.tasks, self.leaves_loads = loop, [], False
        self.controls = Controls(Runner(driver, animate=False), Theme(), self.begin)
        self.controls.size, self.controls.touring.read_s = size, 0.0
        for name in ("quit", "command", "save", "go_to", "palette", "lesson"):
            self.controls.handlers[name] = lambda name=name: self.controls.say(f"The window would do: {name}")

    def begin(self, work):
        self.tasks.append(asyncio.get_running_loop().create_task(work))
        return self.tasks[-1]

    def do(self, action, wait_ms=100):
        """Do this, wait for all that it begins, and let a little more time pass."""

        async def until_done():
            action()
            runner = self.controls.runner
            async with asyncio.timeout(LIMIT_S):
                while self._is_busy():
                    if not runner.driver.paused:  # in equal steps, however fast this machine is
                        runner.driver.world.run_to(runner.driver.world.at_ms() + STEP_MS)
                    runner.tick(1e-6)
                    await asyncio.sleep(0)
            for task in [task for task in self.tasks if task.done()]:
                self.tasks.remove(task)
                if not (task.cancelled() and self.leaves_loads):  # a fresh cluster cancels the old load
                    task.result()
            if not runner.driver.paused:
                runner.driver.world.run_to(runner.driver.world.at_ms() + wait_ms)
            if runner.player.replay is None:
                runner.player.skip()
            begun = len(self.tasks)
            self.canvas = self.controls.draw()
            return len(self.tasks) > begun

        reads_the_source = self.loop.run(until_done())  # a quick thread may have finished that already
        return self.do(lambda: None, 0) if reads_the_source or self._is_busy() else self.screen

    def _is_busy(self):
        """Return whether anything still runs. With `leaves_loads`, a load doesn't count."""
        pending = sum(not task.done() for task in self.tasks)
        loads = len(self.controls.driver.run.session.loading) if self.leaves_loads else 0
        return pending > loads

    def press(self, keys):
        for key in keys.split():
            self.do(lambda key=key: self.controls.press(key, key if len(key) == 1 else ""))
        return self.screen

    def type(self, *lines):
        for line in lines:
            self.do(lambda line=line: self.begin(self.controls.do_typed([line])))
        return self.screen

    def wait(self, ms):
        return self.do(lambda: None, ms)

    def clicks(self):
        """Return each text that you can click on, with its action."""
        segments = (segment for row in self.canvas.rows() for segment in row if segment.style.meta)
        return [
            (one.text, one.style.meta["@click"].removeprefix("app.act('").removesuffix("')"))
            for one in segments
        ]

    def click(self, text):
        action = next(action for words, action in self.clicks() if text in words)
        return self.do(lambda: self.controls.act(action))

    @property
    def screen(self):
        """All words on the screen, with one space between two."""
        return " ".join(" ".join(self.canvas.text()).split())

    @property
    def model(self):
        return self.controls.driver.model

    @property
    def lines(self):
        return [entry.line for entry in self.model.log if not isinstance(entry, Said)][1:]


@contextmanager
def _opened(driver, size, start):
    with asyncio.Runner() as loop:
        keys = Keyboard(loop, driver, size)
        keys.do(lambda: start(keys))
        yield keys
        loop.run(keys.controls.runner.close())


def open_lab(stage, size=SMALL, **settings):
    """Open the lab, with the first write of its tour."""
    driver = SimDriver(SimWorld(checked(replace(default_config(stage), **settings))))
    return _opened(driver, size, lambda keys: keys.begin(keys.controls.start()))


def open_demo(chapter, size=SMALL):
    talk = Talk(scripts_of(chapter), lambda script: SimDriver(SimWorld(config_of(script))), pace=0)

    def start(keys):
        talk.attach(keys.controls)
        talk.start()

    return _opened(talk.driver, size, start)
