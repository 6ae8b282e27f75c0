"""A mypy plugin that makes `answer.get("closd")` an error, as `answer["closd"]` is.

By itself mypy accepts any key in `get`, because a TypedDict may have more keys at run time than it declares. For the
node's answers, an undeclared key is always a typing mistake.
"""

from collections.abc import Callable

from mypy import errorcodes
from mypy.nodes import CallExpr, MemberExpr
from mypy.plugin import MethodContext, Plugin
from mypy.plugins.default import typed_dict_get_callback
from mypy.typeops import try_getting_str_literals
from mypy.types import Type, TypedDictType, UnionType, flatten_nested_unions, get_proper_type, get_proper_types


class StrictKeysPlugin(Plugin):
    def get_method_hook(self, fullname: str) -> Callable[[MethodContext], Type] | None:
        return check_get if fullname == "typing.Mapping.get" else None


def check_get(context: MethodContext) -> Type:
    """Report a literal key that the TypedDict does not have, then infer the result as mypy does."""
    if isinstance(context.type, TypedDictType) and context.args and len(context.args[0]) == 1:
        keys = try_getting_str_literals(context.args[0][0], context.arg_types[0][0]) or []
        for key in keys:
            if not any(key in member.items for member in possible_types(context, context.type)):
                message = f'TypedDict "{context.type.fallback.type.name}" has no key "{key}"'
                context.api.fail(message, context.context, code=errorcodes.TYPEDDICT_ITEM)
    return typed_dict_get_callback(context)


def possible_types(context: MethodContext, current: TypedDictType) -> list[TypedDictType]:
    """Return the TypedDicts that the receiver of `get` may be. mypy calls the hook once for each member of a union."""
    call = context.context
    if isinstance(call, CallExpr) and isinstance(call.callee, MemberExpr):
        receiver = get_proper_type(context.api.lookup_type_or_none(call.callee.expr))
        if isinstance(receiver, UnionType):
            members = get_proper_types(flatten_nested_unions(receiver.items))
            return [current, *(member for member in members if isinstance(member, TypedDictType))]
    return [current]


def plugin(_version: str) -> type[Plugin]:
    return StrictKeysPlugin
