"""A reader of the lab without a screen: a simulated cluster, its film, and the tour."""

from kvlab.config import ClusterConfig
from kvlab.config_check import checked
from kvlab.lab.captions.scene_caption import sentence
from kvlab.lab.defaults import defaults_for
from kvlab.lab.demo.scripts import scripts_of
from kvlab.lab.demo.state_machine import steps_of
from kvlab.lab.drivers.base import Run
from kvlab.lab.picture.animation import Film
from kvlab.lab.picture.scene import scene_of
from kvlab.lab.tours.tour import Tour
from kvlab.script.parse import changed_config, parse_line
from kvlab.script.run import config_of, play
from kvlab.trace.cluster_state import Model
from kvlab.world.sim import SimWorld

FRAME_S = 0.2
DEMO = (80, 16)
"""What a demo leaves for the picture in a terminal of 80x24."""


class Reader:
    def __init__(self, stage, **settings):
        self.tour, self.said, self.run = Tour(stage), [], None
        self.start(ClusterConfig(stage=stage, **defaults_for(stage) | settings))

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.run.world.run(self.run.world.close())

    def start(self, config):
        if self.run is not None:
            self.__exit__()
        self.run = Run(SimWorld(checked(config)))
        self.run.world.run(self.run.start())
        self.film = Film(Model(self.model.config))
        self.film.scripted = True  # it never jumps

    @property
    def model(self):
        return self.run.timeline.model

    def do(self, line):
        """Run a line, and give its last messages time to arrive. Return its step."""
        if line.startswith("cluster"):
            return self.start(changed_config(self.model.config, line))
        world = self.run.world
        step = world.run(self.run.do(parse_line(line)))
        world.run(world.sleep(0.05))
        return step

    def watch(self):
        """Play the film to its end. Return the last sentence."""
        self.film.read(self.run.timeline, self.run.timeline.end)
        while True:
            self.film.advance(FRAME_S)
            self.look(sentence(self.film))
            if not self.film.busy:
                return self.said[-1]

    def look(self, text):
        if self.said[-1:] != [text]:
            self.said.append(text)

    def enter(self):
        """Take the tour's next step, each line of which must work. Return the offer."""
        offer = self.tour.offer(self.model)
        for i, line in enumerate((*offer.setup, *offer.lines)):
            step = self.do(line)
            assert step is None or step.failure is None, (line, step.failure)
            if i < len(offer.setup):
                self.film.read(self.run.timeline, self.run.timeline.end)
                self.film.skip()
        assert offer.mismatch(self.model) is None
        self.tour.results |= {claim: claim.holds(self.model) for claim in offer.claims}
        self.tour.done(offer, self.model)
        self.watch()
        return offer

    def offers(self):
        """Press Enter until the tour is over."""
        taken = []
        while not self.tour.offer(self.model).over:
            taken.append(self.enter())
            assert len(taken) < 16, "the tour goes round in a circle"
        return taken

    def play(self, groups):
        """Run these lines of a scenario, each of which must work, and watch their film."""

        async def run():
            async for played in play(groups, lambda line: self.run.do(line.command)):
                assert played.failure is None, played.failure
            await self.run.world.sleep(0.8)

        self.run.world.run(run())
        self.watch()


def demo_steps(stage, reader=Reader):
    """Yield what each step of a demo says, and the scene in which it ends."""
    with reader(stage) as watching:
        for scenario in scripts_of(stage):
            watching.start(config_of(scenario))
            for step in steps_of(scenario):
                watching.play(step.groups)
                yield " ".join((*step.texts, step.question, step.answer)), scene_of(watching.film)
