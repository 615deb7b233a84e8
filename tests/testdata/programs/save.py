"""Saves a counter four times, more or less safely.

Usage: save.py setup|rewrite|rename|sync|directory

rewrite: truncates the file. rename: writes a new file and renames it, without a
sync. sync: with fsync of the file. directory: also with fsync of the directory.
"""
import json
import os
import sys


def acknowledge(line):
    with open(os.environ["WRINGER_ACKS"], "a", encoding="utf-8") as acks:
        acks.write(line + "\n")


def sync_directory():
    directory = os.open(".", os.O_RDONLY)
    os.fsync(directory)
    os.close(directory)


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
    if how == "directory":
        sync_directory()


if sys.argv[1] == "setup":
    save({"n": 0}, "directory")
else:
    for n in range(1, 5):
        save({"n": n, "padding": "x" * 9000}, sys.argv[1])
        acknowledge(str(n))
