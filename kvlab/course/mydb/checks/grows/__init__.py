"""The finale's step, mydb-grows: three last bad days, each in a file of its own."""

from kvlab.course.mydb.checks.grows.deletes import deletes_what_was_seen, keeps_a_cart_deleted
from kvlab.course.mydb.checks.grows.members import moves_carts_to_a_new_server, retires_a_dead_server
from kvlab.course.mydb.checks.grows.new_disk import fills_a_new_disk, writes_through_a_new_disk

__all__ = [
    "deletes_what_was_seen",
    "fills_a_new_disk",
    "keeps_a_cart_deleted",
    "moves_carts_to_a_new_server",
    "retires_a_dead_server",
    "writes_through_a_new_disk",
]
