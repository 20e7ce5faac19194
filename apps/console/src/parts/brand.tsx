import { Link } from '@tanstack/react-router';
import mark from './mark.svg';

export const productName = 'Conclave';

/** The product's mark and name, linked to the start page. The favicon is the same file. */
export function Brand() {
  return (
    <Link to="/" className="brand" aria-label={productName} activeOptions={{ exact: true }}>
      <img src={mark} alt="" width={24} height={24} />
      <span>{productName}</span>
    </Link>
  );
}
