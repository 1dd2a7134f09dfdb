"""The lesson viewer: a chapter's text and exercises, in the same window as its cluster. Imports point down:

    book.py           the open chapter, and where each key and link leads
    text_widget.py    the widget: a header, the page, and a footer
    pages/            the kinds of pages
    shared_state.py   the state that pages share: the chapter, the workspace, and the stack of pages
    scenario_runs.py  show a lesson's scenario, while the reader's own cluster waits
    open_game.py      open a chapter's game on top of the book
    viewport.py       the visible rows of a page, and the selected button
    blocks.py         the document model. markdown.py parses a file into blocks, and layout.py wraps them
    links.py          what a button or a link does

The lab imports all this when you first open a lesson. The site's lab doesn't have it.
"""
