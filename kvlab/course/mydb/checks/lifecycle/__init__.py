"""The checks of mydb-grows: a replaced disk, a change of the members, and deletes."""

from kvlab.course.mydb.checks.lifecycle.deletes import deletes_what_was_seen, keeps_a_cart_deleted
from kvlab.course.mydb.checks.lifecycle.disk_replacement import fills_a_new_disk, writes_through_a_new_disk
from kvlab.course.mydb.checks.lifecycle.membership import moves_carts_to_a_new_server, retires_a_dead_server

__all__ = [
    "deletes_what_was_seen",
    "fills_a_new_disk",
    "keeps_a_cart_deleted",
    "moves_carts_to_a_new_server",
    "retires_a_dead_server",
    "writes_through_a_new_disk",
]
