"""MkDocs hooks that make the manual a self-contained site.

Pages link to files outside docs/, such as example scenarios. Those links work in a
checkout; for the site, each such file is published as text below source/. A warning
fails the build, because mkdocs.yml sets `strict`.
"""
import logging
import os
import pathlib
import re

from mkdocs.structure.files import File

ROOT = pathlib.Path(__file__).resolve().parents[2]
DOCS = ROOT / "docs"
RELATIVE_LINK = re.compile(r"\]\((\.\./[^)#\s]*)(#[^)\s]*)?\)")

log = logging.getLogger("mkdocs.hooks")


def outside_target(page_file, link):
    """Returns the file that a link leads to, or None if it is in docs/."""
    target = pathlib.Path(os.path.normpath((DOCS / page_file.src_path).parent / link))
    return None if DOCS in target.parents else target


def published_path(target):
    return f"source/{target.relative_to(ROOT)}.txt"


def on_files(files, config):
    targets = {outside_target(page, link[1]) for page in files.documentation_pages()
               for link in RELATIVE_LINK.finditer((DOCS / page.src_path).read_text(encoding="utf-8"))}
    for target in sorted(targets - {None}):
        if not target.is_file():
            log.warning("a page links to %s, which is not a file", target)
            continue
        copy = File(published_path(target), str(DOCS), config["site_dir"], config["use_directory_urls"])
        copy.abs_src_path = str(target)
        files.append(copy)
    return files


def on_nav(nav, files, **_):
    listed = {page.file.src_path for page in nav.pages}
    for page in files.documentation_pages():
        if page.src_path not in listed:
            log.warning("add %s to `nav` in mkdocs.yml", page.src_path)
    return nav


def on_page_markdown(markdown, page, **_):
    def redirected(link):
        target = outside_target(page.file, link[1])
        if target is None:
            return link[0]
        return f"]({os.path.relpath(published_path(target), os.path.dirname(page.file.src_path) or '.')})"
    return RELATIVE_LINK.sub(redirected, markdown)
