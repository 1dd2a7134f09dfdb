"""Read a recorded opening, as the page does."""


def value_at(parts, place):
    part = parts[place]
    if isinstance(part, dict):
        return {name: value_at(parts, inner) for name, inner in part.items()}
    return [value_at(parts, inner) for inner in part] if isinstance(part, list) else part


def turn_after(opening, *offers):
    parts, after = opening["parts"], opening["after"]
    place = next(iter(after))
    for offer in offers:
        place = after[str(place)][str(parts.index(offer))]
    return value_at(parts, place)


def choices_in(opening):
    """Yield each recorded choice, as the offers from the start up to it, with the turn that it leads to."""
    parts, after = opening["parts"], opening["after"]
    ways = {next(iter(after)): []}
    for before, choices in after.items():
        for offer, place in choices.items():
            way = [*ways[before], parts[int(offer)]]
            ways.setdefault(str(place), way)
            yield way, value_at(parts, place)
