"""The book: a chapter's lesson and exercise, in the same window as its cluster. Imports point downward:

book.py        which chapter is open, which side is in front, and where each key and link leads
pane.py        the widget: a header, the page, and a footer
pages/lesson.py, pages/predict.py, pages/exercise.py, pages/project.py, pages/mydb/, pages/commands.py    the
pages
context.py        what pages work with: the chapter, your folder, the notice, and the page on top
scenario_runs.py        a lesson's scenario in the picture, while your own cluster waits
games.py       a chapter's game, on top of the book
viewport.py    which rows of a page you see, and which button is chosen
blocks.py      what pages are made of. markdown.py makes blocks of a file, and layout.py makes rows of blocks
links.py       what a button or a link does

The lab imports all this when you first open a lesson. The site's lab doesn't have it.
"""
