/**
 * The kinds of buttons that all parts of the page have.
 *
 * @module
 */
import type { Signal } from "@preact/signals";
import type { ButtonHTMLAttributes, JSX } from "preact";

type Props = ButtonHTMLAttributes<HTMLButtonElement>;

/** It has no border. */
export function QuietButton(props: Props): JSX.Element {
  return <button type="button" class="quiet" {...props} />;
}

/** It looks like a link. */
export function Link(props: Props): JSX.Element {
  return <button type="button" class="link" {...props} />;
}

/** Opens and closes a part of the page. */
export function FoldLink(
  { isOpen, children }: Props & { readonly isOpen: Signal<boolean> },
): JSX.Element {
  const toggle = () => isOpen.value = !isOpen.value;
  return <Link aria-expanded={isOpen.value} onClick={toggle}>{children}</Link>;
}
