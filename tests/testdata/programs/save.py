"""Saves a counter four times, more or less safely.

Usage: save.py setup|rewrite|rename|sync|folder

rewrite: truncates the file. rename: writes a new file and renames it, without a
sync. sync: with fsync of the file. folder: also with fsync of the folder.
"""
import json
import os
import sys


def acknowledge(line):
    with open(os.environ["WRINGER_ACKS"], "a", encoding="utf-8") as acks:
        acks.write(line + "\n")


def sync_folder():
    folder = os.open(".", os.O_RDONLY)
    os.fsync(folder)
    os.close(folder)


def save(state, how):
    if how == "rewrite":
        with open("state.json", "w", encoding="utf-8") as file:
            json.dump(state, file)
        return
    with open("state.new", "w", encoding="utf-8") as file:
        json.dump(state, file)
        if how != "rename":
            file.flush()
            os.fsync(file.fileno())
    os.rename("state.new", "state.json")
    if how == "folder":
        sync_folder()


if sys.argv[1] == "setup":
    save({"n": 0}, "folder")
else:
    for n in range(1, 5):
        save({"n": n, "padding": "x" * 9000}, sys.argv[1])
        acknowledge(str(n))
